---
recovery_tries_again: false # a later stage restores the files of a member that fails to start, and reports it
