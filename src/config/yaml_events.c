/* Lends libyaml its default tag directives. See yaml_events.h. */
#include "config/yaml_events.h"

#include "base/assert.h"

unsigned yaml_events_find_tag_directive(struct bytes text, unsigned brackets_max)
{
    yaml_token_type_t type = YAML_NO_TOKEN;
    unsigned brackets = 0, line = 0;
    yaml_parser_t scanner;
    yaml_token_t token;

    if (yaml_parser_initialize(&scanner) == 0) {
        return 0;
    }
    yaml_parser_set_input_string(&scanner, text.base, text.size);
    while (line == 0 && type != YAML_STREAM_END_TOKEN && brackets <= brackets_max &&
           yaml_parser_scan(&scanner, &token) != 0) {
        type = token.type;
        if (type == YAML_FLOW_SEQUENCE_START_TOKEN || type == YAML_FLOW_MAPPING_START_TOKEN) {
            brackets++;
        } else if (type == YAML_TAG_DIRECTIVE_TOKEN) {
            line = (unsigned)token.start_mark.line + 1;
        }
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&scanner);
    return line;
}

/* libyaml has no function for this. Its callers allocate the parser, so the structure is fixed for
 * all versions of libyaml-0.so.2. The parser frees its directives at the end of a document. */
bool yaml_events_next(yaml_parser_t *parser, yaml_event_t *ret_event)
{
    static yaml_char_t primary[] = "!", secondary[] = "!!", standard[] = "tag:yaml.org,2002:";
    bool parsed;

    QH_ASSERT(parser->tag_directives.end - parser->tag_directives.top >= 2);
    if (parser->state != YAML_PARSE_DOCUMENT_END_STATE) {
        *parser->tag_directives.top++ = (yaml_tag_directive_t){primary, primary};
        *parser->tag_directives.top++ = (yaml_tag_directive_t){secondary, standard};
    }
    parsed = yaml_parser_parse(parser, ret_event) != 0;
    parser->tag_directives.top = parser->tag_directives.start;
    return parsed;
}
