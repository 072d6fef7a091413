/* The form of a story as the input of the fuzz target:
 *
 *   story   u8 world, steps
 *   step    u16 row, u8 user, u8 state, u8 manner, u8 number of edits, edits
 *   edit    u8 place, u16 value, and if its highest bit is set: u8 size, literal
 *
 * Most random bytes select the row's usual user and world, a node that is well, and one value of
 * the field's own pools. Otherwise few requests would get far. */
#include "tests/dispatch/story.h"

#include "base/number.h"
#include "tests/search/must.h"

#define UNUSUAL 192u /* and higher bytes select something else than the usual */
#define HAS_LITERAL 0x8000u
#define OF_OTHER_POOLS 0x6000u /* both bits */
#define OF_ANSWERS 0x1000u     /* with them */
#define ANSWERS 64u

static unsigned read_choice(struct bytes_reader *reader, unsigned usual, unsigned count)
{
    unsigned byte = bytes_read_u8(reader);

    return byte < UNUSUAL ? usual : (byte - UNUSUAL) % count;
}

static void read_edit(struct bytes_reader *reader, const struct row *row, struct edit *edit)
{
    unsigned bits, count;

    edit->place = (uint8_t)(bytes_read_u8(reader) % row->place_count);
    count = values_count(row->places[edit->place].pools);
    bits = bytes_read_u16(reader);
    if ((bits & OF_OTHER_POOLS) != OF_OTHER_POOLS) {
        edit->value = (uint16_t)((bits & ~HAS_LITERAL) % count);
    } else {
        edit->value = (uint16_t)(count + bits % ((bits & OF_ANSWERS) != 0 ? ANSWERS : OF_ANSWERS));
    }
    if ((bits & HAS_LITERAL) != 0) {
        size_t size = bytes_read_u8(reader);

        edit->literal = bytes_read_span(reader, number_min(size, reader->left));
    }
}

void story_decode(struct bytes bytes, struct story *ret_story)
{
    struct bytes_reader reader = {.next = bytes.base, .left = bytes.size};
    unsigned world = read_choice(&reader, WORLDS, WORLDS);

    *ret_story = (struct story){.step_count = 0};
    do {
        struct step *step = &ret_story->steps[ret_story->step_count++];

        step->row = bytes_read_u16(&reader) % row_count;
        step->user = read_choice(&reader, rows[step->row].user, world_user_count);
        step->state = read_choice(&reader, 0, STORY_STATES);
        step->manner = (enum manner)read_choice(&reader, MANNER_ONCE, MANNERS);
        step->edit_count = read_choice(&reader, 1, STORY_EDITS_MAX + 1);
        for (unsigned i = 0; i < step->edit_count; i++) {
            step->edit_count = reader.left > 0 ? step->edit_count : i;
            read_edit(&reader, &rows[step->row], &step->edits[i]);
        }
    } while (reader.left > 0 && ret_story->step_count < STORY_STEPS_MAX);
    ret_story->world = world < WORLDS ? (enum world)world : rows[ret_story->steps[0].row].world;
}

static void write_edit(struct bytes_writer *writer, const struct row *row, const struct edit *edit)
{
    unsigned count = values_count(row->places[edit->place].pools);
    unsigned bits = edit->value < count ? edit->value : OF_OTHER_POOLS + (edit->value - count);

    bytes_write_u8(writer, edit->place);
    bytes_write_u16(writer, (uint16_t)(bits | (edit->literal.size > 0 ? HAS_LITERAL : 0)));
    if (edit->literal.size > 0) {
        bytes_write_u8(writer, (uint8_t)edit->literal.size);
        bytes_write_span(writer, edit->literal.base, edit->literal.size);
    }
}

size_t story_encode(const struct story *story, uint8_t ret_bytes[STORY_SIZE_MAX])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_bytes, STORY_SIZE_MAX);
    bytes_write_u8(&writer, (uint8_t)(UNUSUAL + story->world));
    for (const struct step *step = story->steps; step < story->steps + story->step_count; step++) {
        bytes_write_u16(&writer, (uint16_t)step->row);
        bytes_write_u8(&writer, (uint8_t)(UNUSUAL + step->user));
        bytes_write_u8(&writer, (uint8_t)(UNUSUAL + step->state));
        bytes_write_u8(&writer, (uint8_t)(UNUSUAL + step->manner));
        bytes_write_u8(&writer, (uint8_t)(UNUSUAL + step->edit_count));
        for (unsigned i = 0; i < step->edit_count; i++) {
            write_edit(&writer, &rows[step->row], &step->edits[i]);
        }
    }
    QH_ASSERT(!writer.failed);
    return writer.size;
}
