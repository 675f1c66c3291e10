/* SPDX-License-Identifier: Apache-2.0 */
/* For tools/secrets, included before sign.c: marks `object` as defined for valgrind. */
#ifndef CR_TESTS_REVEAL_H
#define CR_TESTS_REVEAL_H

#include <valgrind/memcheck.h>

#define REVEAL(object) (void)VALGRIND_MAKE_MEM_DEFINED(&(object), sizeof(object))

#endif
