# Prints why the lock can't use one of these folders, if it can't.

. ./lib/lock-usable.sh

for folder do is_usable "$folder" || { echo "$why"; break; }; done
