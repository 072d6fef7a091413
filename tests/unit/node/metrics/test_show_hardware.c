/* Tests reading hardware sensors, from files that simulate a machine. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/metrics/show.h"
#include "tests/lib/test.h"

static char dir[128];

static void begin(void)
{
    test_make_dir(dir, sizeof dir);
}

static void end(void)
{
    test_remove_dir(dir);
}

/* Creates DIR/FOLDER with files. The arguments are pairs of name and content, followed by NULL. */
static void make(const char *folder, ...)
{
    char path[400];
    const char *name;
    va_list files;

    (void)snprintf(path, sizeof path, "%s/%s", dir, folder);
    for (char *slash = path + strlen(dir) + 1; (slash = strchr(slash, '/')) != NULL; slash++) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    ck_assert_int_eq(mkdir(path, 0700), 0);
    va_start(files, folder);
    while ((name = va_arg(files, const char *)) != NULL) {
        FILE *file;

        (void)snprintf(path, sizeof path, "%s/%s/%s", dir, folder, name);
        file = fopen(path, "w");
        ck_assert_ptr_nonnull(file);
        (void)fputs(va_arg(files, const char *), file);
        (void)fclose(file);
    }
    va_end(files);
}

/* Checks the output, without the help and type lines. */
static void expect(const char *wanted)
{
    struct promtext text;
    char found[4096] = "";
    char *base, *line, *rest;
    size_t size;

    promtext_init(&text);
    show_hardware(&text, dir);
    promtext_add(&text, "", 1);
    ck_assert_int_eq(promtext_take(&text, &base, &size), QH_OK);
    rest = base;
    while ((line = strsep(&rest, "\n")) != NULL) {
        if (line[0] != '#' && line[0] != '\0') {
            size_t used = strlen(found);

            (void)snprintf(found + used, sizeof found - used, "%s\n",
                           line + strlen("quadhsm_hardware_"));
        }
    }
    ck_assert_str_eq(found, wanted);
    free(base);
}

START_TEST(a_machine_without_sensors_shows_none)
{
    expect("");
    make("hwmon", NULL);
    expect("");
}
END_TEST

START_TEST(sensors_have_base_units_and_their_labels)
{
    make("hwmon/hwmon0", "name", "coretemp\n", "temp1_input", "45500\n", "temp1_label",
         "Package id 0\n", "temp1_crit", "100000\n", "temp2_input", "-1000\n", NULL);
    make("hwmon/hwmon10", "name", "psu\n", "fan1_input", "4200\n", "power1_input", "215000000\n",
         NULL);
    expect("temperature_celsius{chip=\"hwmon0\",driver=\"coretemp\",sensor=\"temp1\",label="
           "\"Package id 0\"} 45.5\n"
           "temperature_celsius{chip=\"hwmon0\",driver=\"coretemp\",sensor=\"temp2\",label=\"\"} "
           "-1\n"
           "temperature_critical_celsius{chip=\"hwmon0\",driver=\"coretemp\",sensor=\"temp1\","
           "label=\"Package id 0\"} 100\n"
           "fan_rpm{chip=\"hwmon10\",driver=\"psu\",sensor=\"fan1\",label=\"\"} 4200\n"
           "power_watts{chip=\"hwmon10\",driver=\"psu\",sensor=\"power1\",label=\"\"} 215\n");
}
END_TEST

START_TEST(several_alarms_of_a_sensor_are_told_apart)
{
    make("hwmon/hwmon0", "temp1_alarm", "1\n", "temp1_crit_alarm", "0\n", "fan2_fault", "1\n",
         NULL);
    expect("alarm{chip=\"hwmon0\",driver=\"\",sensor=\"temp1_alarm\",label=\"\"} 1\n"
           "alarm{chip=\"hwmon0\",driver=\"\",sensor=\"temp1_crit_alarm\",label=\"\"} 0\n"
           "alarm{chip=\"hwmon0\",driver=\"\",sensor=\"fan2_fault\",label=\"\"} 1\n");
}
END_TEST

START_TEST(zones_and_power_supplies_are_shown)
{
    make("thermal/thermal_zone0", "type", "acpitz\n", "temp", "27800\n", NULL);
    make("power_supply/AC", "type", "Mains\n", "online", "1\n", NULL);
    make("power_supply/BAT0", "type", "Battery\n", "capacity", "98\n", NULL);
    expect("zone_temperature_celsius{zone=\"thermal_zone0\",type=\"acpitz\"} 27.8\n"
           "power_supply_online{supply=\"AC\",type=\"Mains\"} 1\n");
}
END_TEST

START_TEST(sensors_without_a_valid_number_are_left_out)
{
    make("hwmon/hwmon0", "temp1_input", "", "temp2_input", "hot\n", "temp3_input", "1x\n",
         "temp4_input", "99999999999999999999999\n", "temp_input", "1\n", "temp5_inputs", "1\n",
         "temp6_input", "6000", NULL);
    expect("temperature_celsius{chip=\"hwmon0\",driver=\"\",sensor=\"temp6\",label=\"\"} 6\n");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("show_hardware");
    TCase *tcase = tcase_create("show_hardware");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, a_machine_without_sensors_shows_none);
    tcase_add_test(tcase, sensors_have_base_units_and_their_labels);
    tcase_add_test(tcase, several_alarms_of_a_sensor_are_told_apart);
    tcase_add_test(tcase, zones_and_power_supplies_are_shown);
    tcase_add_test(tcase, sensors_without_a_valid_number_are_left_out);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
