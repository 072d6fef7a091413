/* Writes the metrics of the machine's sensors, as the kernel shows them in /sys/class: hwmon,
 * thermal and power_supply.
 *
 * A machine may have no sensors, and a virtual machine usually has none. Sensors that are missing
 * or cannot be read are left out. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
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

/* List a directory in sorted order, so that the order of samples is stable. Returns -1 if the
 * directory cannot be read. */
static int list(const char *folder, struct dirent ***ret_entries)
{
    return scandir(folder, ret_entries, NULL, versionsort);
}

static void free_list(struct dirent **entries, int count)
{
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
}

/* ---- hwmon: files such as temp1_input, with temp1_label and temp1_crit beside them. */

struct reading {
    const char *prefix, *suffix; /* of the file's name, around a number */
    double unit;                 /* factor from the file's unit to the metric's */
    bool several;                /* a sensor may have several such files */
};

/* Return true if the file name matches @reading. @ret_sensor then gets the part before the suffix,
 * such as "temp1". */
static bool fits(const struct reading *reading, const char *name, char ret_sensor[VALUE_ROOM])
{
    size_t prefix = strlen(reading->prefix);
    size_t digits = 0;

    if (strncmp(name, reading->prefix, prefix) != 0) {
        return false;
    }
    digits = strspn(name + prefix, "0123456789");
    if (digits == 0 || prefix + digits >= VALUE_ROOM ||
        strcmp(name + prefix + digits, reading->suffix) != 0) {
        return false;
    }
    memcpy(ret_sensor, name, prefix + digits);
    ret_sensor[prefix + digits] = '\0';
    return true;
}

static void show_sensor(struct promtext *text, const char *folder, const char *chip,
                        const char *file, const char *sensor, const struct reading *reading)
{
    char label_file[VALUE_ROOM + 8];
    char label[VALUE_ROOM];
    char driver[VALUE_ROOM];
    double number;

    if (!read_number(folder, file, &number)) {
        return;
    }
    (void)snprintf(label_file, sizeof label_file, "%s_label", sensor);
    promtext_value(text, number * reading->unit, "chip", chip, "driver",
                   read_line(folder, "name", driver) ? driver : "", "sensor",
                   reading->several ? file : sensor, "label",
                   read_line(folder, label_file, label) ? label : "", NULL);
}

static void show_chip(struct promtext *text, const char *folder, const char *chip,
                      const struct reading *reading)
{
    struct dirent **files = NULL;
    char sensor[VALUE_ROOM];
    int count = list(folder, &files);

    for (int i = 0; i < count; i++) {
        if (fits(reading, files[i]->d_name, sensor)) {
            show_sensor(text, folder, chip, files[i]->d_name, sensor, reading);
        }
    }
    free_list(files, count);
}

static void show_readings(struct promtext *text, const char *sys, const struct reading *reading)
{
    struct dirent **chips = NULL;
    char folder[PATH_ROOM];
    int count;

    (void)snprintf(folder, sizeof folder, "%s/hwmon", sys);
    count = list(folder, &chips);
    for (int i = 0; i < count; i++) {
        if (chips[i]->d_name[0] != '.' && snprintf(folder, sizeof folder, "%s/hwmon/%s", sys,
                                                   chips[i]->d_name) < (int)sizeof folder) {
            show_chip(text, folder, chips[i]->d_name, reading);
        }
    }
    free_list(chips, count);
}

static void show_hwmon(struct promtext *text, const char *sys)
{
    static const struct reading temperature = {"temp", "_input", 0.001, false};
    static const struct reading critical = {"temp", "_crit", 0.001, false};
    static const struct reading fan = {"fan", "_input", 1, false};
    static const struct reading power = {"power", "_input", 0.000001, false};
    static const struct reading alarms[] = {
        {"temp", "_alarm", 1, true}, {"temp", "_crit_alarm", 1, true}, {"temp", "_fault", 1, true},
        {"fan", "_alarm", 1, true},  {"fan", "_fault", 1, true},       {"in", "_alarm", 1, true},
        {"power", "_alarm", 1, true}};

    promtext_family(text, "quadhsm_hardware_temperature_celsius", PROMTEXT_GAUGE,
                    "Temperature of a sensor.");
    show_readings(text, sys, &temperature);
    promtext_family(text, "quadhsm_hardware_temperature_critical_celsius", PROMTEXT_GAUGE,
                    "Temperature at which the hardware is in danger.");
    show_readings(text, sys, &critical);
    promtext_family(text, "quadhsm_hardware_fan_rpm", PROMTEXT_GAUGE, "Speed of a fan.");
    show_readings(text, sys, &fan);
    promtext_family(text, "quadhsm_hardware_power_watts", PROMTEXT_GAUGE,
                    "Power that a supply or a part of the machine takes.");
    show_readings(text, sys, &power);
    promtext_family(text, "quadhsm_hardware_alarm", PROMTEXT_GAUGE,
                    "1 if the chip reports an alarm or a fault of the sensor.");
    for (unsigned i = 0; i < sizeof alarms / sizeof alarms[0]; i++) {
        show_readings(text, sys, &alarms[i]);
    }
}

/* ---- Folders with one file of interest. */

static void show_files(struct promtext *text, const char *sys, const char *class, const char *file,
                       double unit, const char *label)
{
    struct dirent **entries = NULL;
    char folder[PATH_ROOM];
    char type[VALUE_ROOM];
    double number;
    int count;

    (void)snprintf(folder, sizeof folder, "%s/%s", sys, class);
    count = list(folder, &entries);
    for (int i = 0; i < count; i++) {
        if (entries[i]->d_name[0] == '.' ||
            snprintf(folder, sizeof folder, "%s/%s/%s", sys, class, entries[i]->d_name) >=
                (int)sizeof folder ||
            !read_number(folder, file, &number)) {
            continue;
        }
        promtext_value(text, number * unit, label, entries[i]->d_name, "type",
                       read_line(folder, "type", type) ? type : "", NULL);
    }
    free_list(entries, count);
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
