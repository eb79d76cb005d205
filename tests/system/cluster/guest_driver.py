#!/usr/bin/python3 -IS
"""Stands for the driver of guests in test_held_guests.py. It notes each question in the node's file
`questions`, and prints that node's file `answer.TASK` or `answer.check`, if there is one."""
import json
import pathlib
import sys

if __name__ == "__main__":
    if sys.argv[1:] != ["could-start"]:
        sys.exit(0 if sys.argv[1:] == ["probe"] else 2)
    sys.path.append("/usr/lib/python3/dist-packages")
    import msgpack

    question = msgpack.unpackb(sys.stdin.buffer.read())
    directory = pathlib.Path(question["dir"])
    with open(directory / "questions", "a") as questions:
        print(json.dumps(question, default=repr), file=questions)
    answer = directory / f"answer.{question.get('task', 'check')}"
    if answer.exists():
        print(answer.read_text(), end="")
