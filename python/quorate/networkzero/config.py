"""Default argument values, under the names that networkzero uses."""

import math

FOREVER = math.inf
EVERYTHING = ""
ADVERT_TTL_S = 20
DYNAMIC_PORTS = range(49152, 65536)
