/* Measures silences, and decides how long they may last. */
#include "raft-glue/lead/failure_detector.h"

void failure_detector_record_note(struct failure_detector_record *record, uint64_t silent_ms,
                                  uint64_t now_ms)
{
    if (silent_ms >= record->longest_ms) {
        record->longest_ms = silent_ms;
        record->changed_ms = now_ms;
    } else if (now_ms - record->changed_ms >= FAILURE_DETECTOR_FADE_MS) {
        record->longest_ms /= 2;
        record->changed_ms = now_ms;
    }
}

uint64_t failure_detector_record_limit(const struct failure_detector_record *record,
                                       uint64_t floor_ms, uint64_t ceiling_ms)
{
    uint64_t limit_ms = FAILURE_DETECTOR_LIMIT_FACTOR * record->longest_ms;

    if (limit_ms < floor_ms) {
        return floor_ms;
    }
    return limit_ms < ceiling_ms ? limit_ms : ceiling_ms;
}

/* The time that this process did not run. A look that is more than one interval late shows it. */
static uint64_t absence(const struct failure_detector *silence, uint64_t now_ms)
{
    uint64_t elapsed_ms = now_ms - silence->looked_ms;

    return elapsed_ms > 2 * FAILURE_DETECTOR_LOOK_MS ? elapsed_ms - FAILURE_DETECTOR_LOOK_MS : 0;
}

/* The peer was heard again. A part of the last @absent_ms may be after that moment. */
static void end_silence(struct failure_detector *silence, uint64_t heard_ms, uint64_t absent_ms,
                        uint64_t now_ms)
{
    uint64_t since_ms = now_ms > heard_ms ? now_ms - heard_ms : 0;
    uint64_t later_ms = absent_ms < since_ms ? absent_ms : since_ms;
    uint64_t silent_ms = heard_ms - silence->heard_ms;
    uint64_t earlier_ms = silence->absent_ms + absent_ms - later_ms;

    failure_detector_record_note(&silence->record,
                                 silent_ms > earlier_ms ? silent_ms - earlier_ms : 0, now_ms);
    silence->heard_ms = heard_ms;
    silence->absent_ms = later_ms;
}

void failure_detector_start(struct failure_detector *silence, uint64_t peer, uint64_t now_ms)
{
    silence->peer = peer;
    silence->heard_ms = now_ms;
    silence->absent_ms = 0;
}

void failure_detector_look(struct failure_detector *silence, uint64_t peer, uint64_t heard_ms,
                           uint64_t now_ms)
{
    uint64_t absent_ms = absence(silence, now_ms);

    if (peer != silence->peer) {
        /* This peer became known by a message, so it was heard since the last look. */
        failure_detector_start(silence, peer, now_ms);
    } else if (heard_ms > silence->heard_ms) {
        end_silence(silence, heard_ms, absent_ms, now_ms);
    } else {
        silence->absent_ms += absent_ms;
    }
    silence->looked_ms = now_ms;
}

uint64_t failure_detector_due(const struct failure_detector *silence, uint64_t floor_ms,
                              uint64_t ceiling_ms)
{
    if (silence->peer == 0) {
        return 0;
    }
    return silence->heard_ms + silence->absent_ms +
           failure_detector_record_limit(&silence->record, floor_ms, ceiling_ms);
}
