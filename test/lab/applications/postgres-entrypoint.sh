#!/bin/sh
# The entrypoint of the lab's PostgreSQL image, which behaves like that of the official one. On an empty folder,
# it creates POSTGRES_USER and POSTGRES_DB through a temporary server that listens only on the Unix socket.
set -eu

case "${1:-}" in -*) set -- postgres "$@" ;; esac
[ "${1:-}" = postgres ] || exec "$@"

if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA" /var/run/postgresql
  chown -R postgres "$PGDATA" /var/run/postgresql
  chmod 700 "$PGDATA"
  exec setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi

initialise() (
  unset PGHOST
  user=${POSTGRES_USER:-postgres}
  database=${POSTGRES_DB:-$user}
  method=${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}
  if [ -z "${POSTGRES_PASSWORD:-}" ] && [ "$method" != trust ]; then
    echo 'Error: Database is uninitialized and superuser password is not specified.' >&2
    exit 1
  fi
  printf '%s\n' "${POSTGRES_PASSWORD:-}" >/tmp/password
  initdb --username "$user" --pwfile /tmp/password --auth trust --encoding UTF8 --no-locale
  rm /tmp/password
  echo "host all all all $method" >>"$PGDATA/pg_hba.conf"
  # The image has no LLVM.
  printf '%s\n' "listen_addresses = '*'" 'jit = off' >>"$PGDATA/postgresql.conf"
  pg_ctl --options "-c listen_addresses=''" --wait start
  [ "$database" = postgres ] || createdb --username "$user" "$database"
  pg_ctl --mode fast --wait stop
  echo 'PostgreSQL init process complete; ready for start up.'
)

if [ ! -s "$PGDATA/PG_VERSION" ]; then initialise; fi
exec "$@"
