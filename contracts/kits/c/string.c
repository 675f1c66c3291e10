/* SPDX-License-Identifier: Apache-2.0 */
/* string.c: the functions of <string.h>. They are weak, so a contract may define its own. */
#include "libc/string.h"

#include <stdint.h>

#define WEAK __attribute__((weak))

WEAK int memcmp(const void *a, const void *b, size_t count)
{
    const uint8_t *left = a, *right = b;
    for (size_t i = 0; i < count; i++)
        if (left[i] != right[i]) return left[i] - right[i];
    return 0;
}

WEAK void *memchr(const void *data, int c, size_t count)
{
    for (const uint8_t *at = data; count > 0; at++, count--)
        if (*at == (uint8_t)c) return (void *)at;
    return NULL;
}

WEAK size_t strnlen(const char *string, size_t most)
{
    size_t count = 0;
    while (count < most && string[count])
        count++;
    return count;
}

WEAK size_t strlen(const char *string)
{
    return strnlen(string, SIZE_MAX);
}

WEAK int strncmp(const char *a, const char *b, size_t most)
{
    for (size_t i = 0; i < most; i++)
        if (a[i] != b[i] || !a[i]) return (uint8_t)a[i] - (uint8_t)b[i];
    return 0;
}

WEAK int strcmp(const char *a, const char *b)
{
    return strncmp(a, b, SIZE_MAX);
}

WEAK char *strchr(const char *string, int c)
{
    for (; *string != (char)c; string++)
        if (!*string) return NULL;
    return (char *)string;
}

WEAK char *strrchr(const char *string, int c)
{
    for (size_t i = strlen(string) + 1; i-- > 0;)
        if (string[i] == (char)c) return (char *)string + i;
    return NULL;
}

WEAK char *strstr(const char *string, const char *part)
{
    for (size_t count = strlen(part); strncmp(string, part, count) != 0; string++)
        if (!*string) return NULL;
    return (char *)string;
}

WEAK size_t strspn(const char *string, const char *set)
{
    size_t count = 0;
    while (string[count] && strchr(set, string[count]))
        count++;
    return count;
}

WEAK size_t strcspn(const char *string, const char *set)
{
    size_t count = 0;
    while (!strchr(set, string[count]))
        count++;
    return count;
}

WEAK char *strpbrk(const char *string, const char *set)
{
    string += strcspn(string, set);
    return *string ? (char *)string : NULL;
}

WEAK char *strcpy(char *to, const char *from) /* lint: allow */
{
    return memcpy(to, from, strlen(from) + 1);
}

WEAK char *strncpy(char *to, const char *from, size_t count) /* lint: allow */
{
    return memcpy(memset(to, 0, count), from, strnlen(from, count));
}

WEAK char *strncat(char *to, const char *from, size_t most) /* lint: allow */
{
    size_t count = strnlen(from, most);
    char *added = memcpy(to + strlen(to), from, count);
    added[count] = 0;
    return to;
}

WEAK char *strcat(char *to, const char *from) /* lint: allow */
{
    return strncat(to, from, SIZE_MAX); /* lint: allow */
}
