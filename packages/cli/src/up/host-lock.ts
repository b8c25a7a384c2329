/**
 * The first lines of a script that changes a host. It outlives its ssh connection, so that it can finish or
 * roll back, and waits for the script of an earlier, interrupted command. Children must close descriptor 8.
 */
export const HOST_LOCK = `trap : HUP PIPE
exec 8</run/systemd/system && flock -w 600 8 || exit`
