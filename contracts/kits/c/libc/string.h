/* SPDX-License-Identifier: Apache-2.0 */
/* string.h: the functions of the standard header that need no state and no locale. */
#ifndef CRETO_KIT_STRING_H
#define CRETO_KIT_STRING_H

#include <stddef.h>

/* These three are instructions of WebAssembly. */
#define memcpy  __builtin_memcpy
#define memmove __builtin_memmove
#define memset  __builtin_memset

int memcmp(const void *a, const void *b, size_t count);
void *memchr(const void *data, int c, size_t count);

size_t strlen(const char *string);
size_t strnlen(const char *string, size_t most);
int strcmp(const char *a, const char *b);
int strncmp(const char *a, const char *b, size_t most);
char *strchr(const char *string, int c);
char *strrchr(const char *string, int c);
char *strstr(const char *string, const char *part);
size_t strspn(const char *string, const char *set);
size_t strcspn(const char *string, const char *set);
char *strpbrk(const char *string, const char *set);
char *strcpy(char *to, const char *from);                /* lint: allow */
char *strncpy(char *to, const char *from, size_t count); /* lint: allow */
char *strcat(char *to, const char *from);                /* lint: allow */
char *strncat(char *to, const char *from, size_t most);  /* lint: allow */

#endif
