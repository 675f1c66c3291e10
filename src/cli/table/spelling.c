/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/spelling.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS         "0123456789"
#define NO_BREAK_SPACE "\xc2\xa0"

const char *cr_spelling_truth(const char *text)
{
    static const char *const words[] = {"true", "false", "wahr", "falsch", "vrai",     "faux",
                                        "vero", "falso", "waar", "onwaar", "verdadero"};
    for (size_t i = 0; i < CR_COUNT_OF(words); i++)
        if (strcasecmp(text, words[i]) == 0) return words[i % 2];
    return NULL;
}

/* ---- numbers ---- */

enum { EXACT_DIGITS = 15 }; /* that a spreadsheet keeps */

/* Its length, or 0. It is a space, or the one of '.' and ',' that is not `point`. */
static size_t thousands_mark(const char *text, char point)
{
    const char *const marks[] = {point == '.' ? "," : ".", " ", NO_BREAK_SPACE, "\xe2\x80\xaf"};
    for (size_t i = 0; i < CR_COUNT_OF(marks); i++) {
        const size_t count = strlen(marks[i]);
        if (strncmp(text, marks[i], count) == 0 && strspn(text + count, DIGITS) == 3) return count;
    }
    return 0;
}

/* Writes it as JSON. */
static bool read_number(const char *text, char point, char out[CR_SPELLING_BYTES])
{
    if (strlen(text) + 2 > CR_SPELLING_BYTES) return false;
    text += strspn(text, " ");
    if (*text == '-') *out++ = '-';
    text += *text == '-' || *text == '+';
    size_t count = strspn(text, DIGITS);
    const size_t zeros = strspn(text, "0");
    const bool may_group = count >= 1 && count <= 3 && zeros == 0;
    if (count == 0 && *text != point) return false;
    if (count == zeros) *out++ = '0';
    out = mempcpy(out, text + zeros, count - zeros);
    text += count;
    const char mark = *text; /* all groups have the same */
    for (; may_group && *text == mark && (count = thousands_mark(text, point)) > 0;
         text += count + 3)
        out = mempcpy(out, text + count, 3);
    if (*text == point) {
        if ((count = strspn(++text, DIGITS)) == 0) return false;
        *out++ = '.';
        out = mempcpy(out, text, count);
        text += count;
    }
    if (*text == 'e' || *text == 'E') {
        const size_t marks = text[1] == '+' || text[1] == '-' ? 2 : 1;
        count = strspn(text + marks, DIGITS);
        if (count == 0 || count > 3) return false;
        out = mempcpy(out, text, marks + count);
        text += marks + count;
    }
    *out = 0;
    return text[strspn(text, " ")] == 0;
}

bool cr_spelling_number(const char *text, char out[CR_SPELLING_BYTES])
{
    char other[CR_SPELLING_BYTES];
    if (!read_number(text, '.', out)) return read_number(text, ',', out);
    return strchr(text, ',') == NULL || !read_number(text, ',', other);
}

size_t cr_spelling_unpadded(const char *json)
{
    size_t count = strlen(json);
    if (strspn(json, DIGITS "-.") < count || strchr(json, '.') == NULL) return count;
    while (json[count - 1] == '0')
        count--;
    return count - (json[count - 1] == '.');
}

/* From the first digit that is not zero to the last. */
static int count_significant(const char *number)
{
    int count = 0, seen = 0;
    for (number += strspn(number, "-0."); *number != 0 && !strchr("eE", *number); number++) {
        seen += *number != '.';
        if (*number > '0') count = seen;
    }
    return count;
}

/* Both are JSON. A spreadsheet rounds or cuts a number to 15 digits, or to those before "E". */
static bool is_same_number(const char *old, const char *now)
{
    char rounded[64], cut[64], shown[64];
    const char *exponent = strchr(now, 'E'), *point = strchr(now, '.');
    int decimals = EXACT_DIGITS - 1;
    if (strtod(old, NULL) == 0 && strtod(now, NULL) == 0) return true; /* -0, and 1E-400 */
    if (count_significant(now) > EXACT_DIGITS) return strcmp(old, now) == 0;
    if (exponent != NULL && point != NULL && !strpbrk(old, "eE") && exponent - point <= decimals)
        decimals = (int)(exponent - point) - 1;
    (void)snprintf(rounded, sizeof rounded, "%.*Le", decimals, strtold(old, NULL));
    (void)snprintf(shown, sizeof shown, "%.*Le", decimals, strtold(now, NULL));
    (void)snprintf(cut, sizeof cut, "%.17Le", strtold(old, NULL));
    const size_t digits = strcspn(shown, "e");
    return strcmp(rounded, shown) == 0 || (strncmp(cut, shown, digits) == 0 &&
                                           strcmp(cut + strcspn(cut, "e"), shown + digits) == 0);
}

static void drop_text(char *text, const char *part)
{
    char *found = strstr(text, part);
    if (found != NULL) memmove(found, found + strlen(part), strlen(found + strlen(part)) + 1);
}

/* Takes off a sign of currency or percent that both have. False: there is none. */
static bool drop_unit(char *old, char *now)
{
    static const char *const units[] = {"%", "$", "\xe2\x82\xac", "\xc2\xa3"};
    for (size_t i = 0; i < CR_COUNT_OF(units); i++) {
        if (strstr(old, units[i]) == NULL || strstr(now, units[i]) == NULL) continue;
        drop_text(old, units[i]);
        drop_text(now, units[i]);
        drop_text(old, NO_BREAK_SPACE);
        drop_text(now, NO_BREAK_SPACE);
        return true;
    }
    return false;
}

static bool has_leading_zero(const char *text)
{
    return text[0] == '0' && strspn(text, DIGITS) > 1;
}

static bool read_any_number(const char *text, char out[CR_SPELLING_BYTES])
{
    return read_number(text, '.', out) || read_number(text, ',', out);
}

/* Both are JSON. By itself, a spreadsheet rounds numbers with a unit, and long ones. */
static bool is_rounded(const char *old, const char *now, bool has_unit)
{
    enum { SHOWN_DIGITS = 9 };
    const char *point = strchr(now, '.');
    if (point == NULL || count_significant(now) >= count_significant(old)) return false;
    if (!has_unit && count_significant(now) < SHOWN_DIGITS) return false;
    long double error = strtold(old, NULL) - strtold(now, NULL);
    for (size_t decimals = strspn(point + 1, DIGITS); decimals > 0; decimals--)
        error *= 10;
    return error > -0.501L && error < 0.501L;
}

/* Whether `old` can become the number `now` if `point` is its decimal mark. Spreadsheets differ in
 * where they accept a mark of thousands, so the other mark may be anywhere before three digits. */
static bool can_become(const char *old, char point, const char *now, bool has_unit)
{
    char bare[CR_SPELLING_BYTES], number[CR_SPELLING_BYTES], *end = bare;
    for (; *old != 0; old++)
        if (*old != (point == '.' ? ',' : '.') || strspn(old + 1, DIGITS) < 3) *end++ = *old;
    *end = 0;
    return read_number(bare, point, number) &&
           (is_same_number(number, now) || is_rounded(number, now, has_unit));
}

static bool may_be_misread(const char *old, const char *now, bool has_unit)
{
    char number[CR_SPELLING_BYTES];
    for (const char *point = ".,"; *point != 0; point++) {
        if (read_number(now, *point, number) &&
            (can_become(old, '.', number, has_unit) || can_become(old, ',', number, has_unit)))
            return true;
    }
    return false;
}

/* Whatever is not ASCII counts as letters, except the marks that numbers can have. */
static size_t count_letters(const char *text)
{
    static const char *const marks[] = {NO_BREAK_SPACE, "\xe2\x80\xaf", "\xe2\x82\xac", "\xc2\xa3"};
    size_t count = 0;
    for (; *text != 0; text++) {
        count += isalpha((uint8_t)*text) || (uint8_t)*text >= 0xc0;
        for (size_t i = 0; i < CR_COUNT_OF(marks); i++)
            count -= strncmp(text, marks[i], strlen(marks[i])) == 0;
    }
    return count;
}

/* The runs of digits in a text. */
struct runs {
    size_t count;
    long values[CR_SPELLING_BYTES / 2];
};

static struct runs runs_of(const char *text)
{
    struct runs runs = {0};
    while ((text = strpbrk(text, DIGITS)) != NULL) {
        runs.values[runs.count++] = strtol(text, NULL, 10);
        text += strspn(text, DIGITS);
    }
    return runs;
}

/* Whether each run of `part` is also in `whole`. A year may lack its century. */
static bool are_runs_in(const struct runs *part, const struct runs *whole)
{
    for (size_t i = 0; i < part->count; i++) {
        bool is_found = false;
        for (size_t k = 0; k < whole->count; k++)
            is_found |= part->values[i] % 100 == whole->values[k] % 100;
        if (!is_found) return false;
    }
    return true;
}

/* Its digits, from the first that is not zero to the last. */
static void copy_digits(const char *text, char out[CR_SPELLING_BYTES])
{
    size_t count = 0, kept = 0;
    for (; *text != 0; text++) {
        if (!isdigit((uint8_t)*text) || (*text == '0' && count == 0)) continue;
        out[count++] = *text;
        if (*text != '0') kept = count;
    }
    out[kept] = 0;
}

/* Such as 77:05:00. */
static bool is_duration(const char *text)
{
    return strchr(text, ':') != NULL && text[strspn(text, DIGITS "-:.,")] == 0;
}

/* Such as 30 2/9. */
static bool is_fraction(const char *text)
{
    text += strspn(text, DIGITS "-");
    return text[0] == ' ' && strchr(text, '/') != NULL &&
           text[1 + strspn(text + 1, DIGITS "/")] == 0;
}

/* What spreadsheets make of digits with marks between them: (5) as -5, and 1.5 as "01. Mai". */
static bool may_be_reading(const char *old, const char *now, bool is_number)
{
    enum { MONTH_LETTERS = 3 };
    char a[CR_SPELLING_BYTES], b[CR_SPELLING_BYTES];
    const struct runs before = runs_of(old), after = runs_of(now);
    if (old[0] == '=') return is_number;
    if (count_letters(old) > 0) return false;
    if (is_duration(old)) return is_number || (is_duration(now) && after.count > before.count);
    if (is_fraction(old)) return is_number || (is_fraction(now) && strlen(now) < strlen(old));
    if (count_letters(now) >= MONTH_LETTERS)
        return before.count == 2 && after.count == 1 && are_runs_in(&after, &before);
    copy_digits(old, a);
    copy_digits(now, b);
    return is_number && strcmp(a, b) == 0;
}

/* Neither cell is a date. */
static enum cr_spelling compare_texts(char *old, char *now)
{
    char a[CR_SPELLING_BYTES], b[CR_SPELLING_BYTES];
    const bool has_unit = drop_unit(old, now);
    const bool was_number = read_any_number(old, a), is_number = read_any_number(now, b);
    const bool is_typed = has_leading_zero(now) || now[0] == '+'; /* only people add these */
    if (is_typed && (is_number || strchr(now, '/') != NULL)) return CR_SPELLING_EDITED;
    if (was_number && is_number && is_same_number(a, b)) return CR_SPELLING_SAME;
    const bool is_doubtful = (is_number && strstr(now, "E+") != NULL) ||
                             (was_number && is_number ? may_be_misread(old, now, has_unit)
                                                      : may_be_reading(old, now, is_number));
    if (is_doubtful) return CR_SPELLING_DOUBTFUL;
    const bool has_lost_zeros =
        was_number && is_number && has_leading_zero(old) && strlen(now) < strlen(old);
    return has_lost_zeros ? CR_SPELLING_UNCLEAR : CR_SPELLING_EDITED;
}

/* ---- dates and times ---- */

struct moment {
    char mark; /* between the parts of the day; 0: it is only a time */
    bool is_year_first;
    long day[3]; /* the year, and then the other two in their order */
    long time[3];
    double fraction; /* of a second */
    double unit;     /* the seconds that the last digit of the time stands for */
};

/* Reads up to three numbers with `mark` between them. Returns how many. */
static size_t read_parts(const char **text, char mark, long out[3])
{
    size_t count = 0;
    for (; count < 3 && (count == 0 || **text == mark); count++) {
        const char *part = *text + (count > 0);
        const size_t digits = strspn(part, DIGITS);
        if (digits == 0 || digits == 3 || digits > 4) break;
        out[count] = strtol(part, NULL, 10);
        *text = part + digits;
    }
    return count;
}

static bool read_moment(const char *text, struct moment *out)
{
    const size_t digits = strspn(text, DIGITS);
    *out = (struct moment){.is_year_first = digits == 4};
    if (text[digits] != 0 && strchr("-/.", text[digits]) != NULL) {
        long parts[3];
        out->mark = text[digits];
        if (read_parts(&text, out->mark, parts) != 3) return false;
        for (size_t i = 0; i < 3; i++)
            out->day[i] = parts[out->is_year_first ? i : (i + 2) % 3];
        if (out->day[1] > 31 || out->day[2] > 31) return false;
        if (!out->is_year_first && text[-2] == out->mark) return false; /* a version, as 1.2.3 */
        if (*text == 0) return true;
        text += *text == ' ' || *text == 'T';
    }
    const size_t parts = read_parts(&text, ':', out->time);
    if (parts < 2 || out->time[1] > 59 || out->time[2] > 60) return false;
    out->unit = parts == 3 ? 1 : 60;
    if (parts == 3 && (*text == '.' || *text == ',')) {
        for (text++; isdigit((uint8_t)*text); text++)
            out->fraction += (*text - '0') * (out->unit /= 10);
    }
    if (strcmp(text, " AM") != 0 && strcmp(text, " PM") != 0) return *text == 0;
    out->time[0] = out->time[0] % 12 + (text[1] == 'P' ? 12 : 0);
    return true;
}

static bool is_other_form(const struct moment *a, const struct moment *b)
{
    return a->mark != b->mark || a->is_year_first != b->is_year_first ||
           (a->day[0] >= 100 && b->day[0] < 100);
}

bool cr_spelling_is_other_date_form(const char *old, const char *now)
{
    struct moment a, b;
    return read_moment(old, &a) && read_moment(now, &b) && is_other_form(&a, &b);
}

static enum cr_spelling compare_moments(const struct moment *a, const struct moment *b)
{
    const enum cr_spelling other = is_other_form(a, b) ? CR_SPELLING_DOUBTFUL : CR_SPELLING_EDITED;
    const bool is_in_order = a->day[1] == b->day[1] && a->day[2] == b->day[2];
    const bool is_swapped = a->day[1] == b->day[2] && a->day[2] == b->day[1];
    if (a->day[0] != b->day[0] && a->day[0] % 100 != b->day[0]) return other;
    if (memcmp(a->time, b->time, sizeof a->time) != 0) {
        const bool has_lost_seconds =
            a->time[2] != 0 && b->time[2] == 0 && a->time[1] == b->time[1];
        if (!has_lost_seconds) return other;
        return b->unit > a->unit ? CR_SPELLING_DOUBTFUL : CR_SPELLING_UNCLEAR;
    }
    if (a->fraction != b->fraction)
        return is_in_order && b->unit > a->unit ? CR_SPELLING_DOUBTFUL : other;
    if (!a->is_year_first || b->is_year_first)
        return is_in_order && a->mark == b->mark ? CR_SPELLING_SAME : other;
    if (is_swapped) return is_in_order ? CR_SPELLING_SAME : CR_SPELLING_SAME_IF_DAY_FIRST;
    return is_in_order && b->mark != '.' ? CR_SPELLING_SAME_IF_MONTH_FIRST : other;
}

enum cr_spelling cr_spelling_compare(const char *old, const char *now)
{
    char a[CR_SPELLING_BYTES], b[CR_SPELLING_BYTES];
    struct moment before, after;
    if (cr_spelling_truth(old) != NULL && cr_spelling_truth(old) == cr_spelling_truth(now))
        return CR_SPELLING_SAME;
    if (strlen(old) >= sizeof a || strlen(now) >= sizeof b) return CR_SPELLING_EDITED;
    if (!strpbrk(old, DIGITS) || !strpbrk(now, DIGITS)) return CR_SPELLING_EDITED;
    const bool was_moment = read_moment(old, &before), is_moment = read_moment(now, &after);
    if (was_moment && is_moment) return compare_moments(&before, &after);
    if (was_moment) /* a day as 46085 */
        return read_any_number(now, b) ? CR_SPELLING_DOUBTFUL : CR_SPELLING_UNCLEAR;
    if (is_moment) { /* 1/2 or "Jan 5" as a day */
        const struct runs parts = runs_of(old), day = runs_of(now);
        const bool is_likely = !after.is_year_first || count_letters(old) == 0;
        const bool is_reading =
            may_be_reading(old, now, false) || (is_likely && are_runs_in(&parts, &day));
        return is_reading ? CR_SPELLING_DOUBTFUL : CR_SPELLING_UNCLEAR;
    }
    return compare_texts(memcpy(a, old, strlen(old) + 1), memcpy(b, now, strlen(now) + 1));
}

void cr_spelling_explain(const char *column, const char *old, const char *now, char *out,
                         size_t out_bytes)
{
    (void)snprintf(out, out_bytes,
                   "'%.40s' would become '%.40s' in the column %.60s" CR_SPELLING_ADVICE, old, now,
                   column);
}
