# The README's program, relay.cpp, by make and pkg-config alone.
PKG_CONFIG = pkg-config
CXXFLAGS = -std=c++20 -O1 $(shell $(PKG_CONFIG) --cflags quorate)
LDLIBS = $(shell $(PKG_CONFIG) --libs quorate)

all: relay observed simulated
observed: LDLIBS = $(shell $(PKG_CONFIG) --libs quorate-observe)
simulated: LDLIBS = $(shell $(PKG_CONFIG) --libs quorate-testing)
