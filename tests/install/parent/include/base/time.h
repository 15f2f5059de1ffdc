// The parent project's own header, which has the path of one of Quorate's private headers.
#pragma once

#error "a source file of Quorate has included the parent project's base/time.h"
