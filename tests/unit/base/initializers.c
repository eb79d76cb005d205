/* What the code expects of the compiler's initializers: see LANGUAGE_FLAGS in the Makefile. */
#include <criterion/criterion.h>
#include <string.h>

struct message {
    int kind;
    union {
        char small;
        unsigned char large[24];
    };
};

static unsigned count_set_bytes(const volatile unsigned char *bytes, size_t len)
{
    unsigned count = 0;

    for (size_t i = 0; i < len; i++)
        count += bytes[i] != 0;
    return count;
}

static unsigned soil_the_stack(void)
{
    unsigned char bytes[4096];

    memset(bytes, 0x55, sizeof bytes);
    return count_set_bytes(bytes, sizeof bytes);
}

static unsigned count_set_bytes_of_a_new_union(void)
{
    struct message message = {.kind = 1, .small = 1};

    return count_set_bytes(message.large, sizeof message.large);
}

static unsigned count_set_bytes_of_an_assigned_union(void)
{
    /* A compiler may clear a larger object only because that is the shortest code. */
    union word {
        char small;
        unsigned char large[8];
    } word;

    memset(&word, 0x55, sizeof word);
    word = (union word){.small = 1};
    return count_set_bytes(word.large, sizeof word.large);
}

Test(initializers, clear_the_members_of_a_union_that_they_do_not_name)
{
    /* Calls through these are not inlined, so both use the same part of the stack. */
    unsigned (*volatile soil)(void) = soil_the_stack;
    unsigned (*volatile count)(void) = count_set_bytes_of_a_new_union;

    soil();
    cr_assert_eq(count(), 1);
}

Test(initializers, clear_a_small_union_in_a_compound_literal)
{
    cr_assert_eq(count_set_bytes_of_an_assigned_union(), 1);
}
