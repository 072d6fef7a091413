/* Writes the metrics of the machine's sensors, as the kernel shows them in /sys/class: hwmon,
 * thermal and power_supply.
 *
 * A machine may have no sensors, and a virtual machine usually has none. Sensors that are missing
 * or cannot be read are left out. */
#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "base/scoped.h"
#include "node/metrics/show.h"

#define PATH_ROOM 512u
#define VALUE_ROOM 64u

/* Read the first line of a file. Returns false if there is none. */
static bool read_line(const char *folder, const char *name, char ret_line[VALUE_ROOM])
{
    char path[PATH_ROOM];

    return snprintf(path, sizeof path, "%s/%s", folder, name) < (int)sizeof path &&
           file_read_line(path, ret_line, VALUE_ROOM);
}

static bool read_number(const char *folder, const char *name, double *ret_number)
{
    char line[VALUE_ROOM];
    char *end;
    long long number;

    if (!read_line(folder, name, line)) {
        return false;
    }
    errno = 0;
    number = strtoll(line, &end, 10);
    if (errno != 0 || end == line || *end != '\0') {
        return false;
    }
    *ret_number = (double)number;
    return true;
}

static int compare_paths(const void *left, const void *right)
{
    return strverscmp(*(char *const *)left, *(char *const *)right);
}

/* List the paths in @folder/@below, sorted so that the order of samples is stable. @paths is zeroed
 * at first, and stays empty if the folder cannot be read. */
static void list(const char *folder, const char *below, glob_t *paths)
{
    char pattern[PATH_ROOM];

    if (snprintf(pattern, sizeof pattern, "%s/%s/*", folder, below) < (int)sizeof pattern &&
        glob(pattern, GLOB_NOSORT, NULL, paths) == 0) {
        qsort(paths->gl_pathv, paths->gl_pathc, sizeof(char *), compare_paths);
    }
}

static const char *name_of(const char *path)
{
    return path + file_name_offset(path);
}

/* ---- hwmon: files such as temp1_input, with temp1_label and temp1_crit beside them. */

#define NUMBER "+([0-9])"

static const struct reading {
    const char *files;       /* a pattern of fnmatch(3) */
    double unit;             /* factor from the file's unit to the metric's */
    bool several;            /* a sensor may have several such files */
    const char *name, *help; /* of the family; NULL: that of the row before */
} readings[] = {
    {"temp" NUMBER "_input", 0.001, false, "quadhsm_hardware_temperature_celsius",
     "Temperature of a sensor."},
    {"temp" NUMBER "_crit", 0.001, false, "quadhsm_hardware_temperature_critical_celsius",
     "Temperature at which the hardware is in danger."},
    {"fan" NUMBER "_input", 1, false, "quadhsm_hardware_fan_rpm", "Speed of a fan."},
    {"power" NUMBER "_input", 0.000001, false, "quadhsm_hardware_power_watts",
     "Power that a supply or a part of the machine takes."},
    {"temp" NUMBER "_alarm", 1, true, "quadhsm_hardware_alarm",
     "1 if the chip reports an alarm or a fault of the sensor."},
    {"temp" NUMBER "_crit_alarm", 1, true, NULL, NULL},
    {"temp" NUMBER "_fault", 1, true, NULL, NULL},
    {"fan" NUMBER "_alarm", 1, true, NULL, NULL},
    {"fan" NUMBER "_fault", 1, true, NULL, NULL},
    {"in" NUMBER "_alarm", 1, true, NULL, NULL},
    {"power" NUMBER "_alarm", 1, true, NULL, NULL},
};

static void show_chip(struct promtext *text, const char *folder, const struct reading *reading)
{
    SCOPED(globfree) glob_t files = {0};

    list(folder, ".", &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *file = name_of(files.gl_pathv[i]);
        char sensor[VALUE_ROOM], label_file[VALUE_ROOM + 8], label[VALUE_ROOM], driver[VALUE_ROOM];
        double number;

        if (fnmatch(reading->files, file, FNM_EXTMATCH) != 0 ||
            !read_number(folder, file, &number)) {
            continue;
        }
        (void)snprintf(sensor, sizeof sensor, "%.*s", (int)strcspn(file, "_"), file);
        (void)snprintf(label_file, sizeof label_file, "%s_label", sensor);
        promtext_value(text, number * reading->unit, "chip", name_of(folder), "driver",
                       read_line(folder, "name", driver) ? driver : "", "sensor",
                       reading->several ? file : sensor, "label",
                       read_line(folder, label_file, label) ? label : "", NULL);
    }
}

static void show_hwmon(struct promtext *text, const char *sys)
{
    SCOPED(globfree) glob_t chips = {0};

    list(sys, "hwmon", &chips);
    for (size_t i = 0; i < sizeof readings / sizeof readings[0]; i++) {
        if (readings[i].name != NULL) {
            promtext_family(text, readings[i].name, PROMTEXT_GAUGE, readings[i].help);
        }
        for (size_t j = 0; j < chips.gl_pathc; j++) {
            show_chip(text, chips.gl_pathv[j], &readings[i]);
        }
    }
}

/* ---- Folders with one file of interest. */

static void show_files(struct promtext *text, const char *sys, const char *class, const char *file,
                       double unit, const char *label)
{
    SCOPED(globfree) glob_t folders = {0};

    list(sys, class, &folders);
    for (size_t i = 0; i < folders.gl_pathc; i++) {
        const char *folder = folders.gl_pathv[i];
        char type[VALUE_ROOM];
        double number;

        if (read_number(folder, file, &number)) {
            promtext_value(text, number * unit, label, name_of(folder), "type",
                           read_line(folder, "type", type) ? type : "", NULL);
        }
    }
}

void show_hardware(struct promtext *text, const char *sys)
{
    show_hwmon(text, sys);
    promtext_family(text, "quadhsm_hardware_zone_temperature_celsius", PROMTEXT_GAUGE,
                    "Temperature of a thermal zone.");
    show_files(text, sys, "thermal", "temp", 0.001, "zone");
    promtext_family(text, "quadhsm_hardware_power_supply_online", PROMTEXT_GAUGE,
                    "1 if the power supply delivers power.");
    show_files(text, sys, "power_supply", "online", 1, "supply");
}
