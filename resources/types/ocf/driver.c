/* The driver of OCF agents. */
#include "resources/types/ocf/commands.h"

int main(int argc, char **argv)
{
    return commands_run(argc, argv);
}
