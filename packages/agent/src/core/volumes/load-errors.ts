// psql exits with 0 after an error, so a load is judged by what it prints too.

/** PostgreSQL translates its severities if the database has another locale. */
const SEVERITIES =
  'ERROR|FATAL|PANIC|FEHLER|ERREUR|ERRORE|ERRO|FEL|HATA|BŁĄD|ОШИБКА|ПОМИЛКА|错误|錯誤|エラー|오류'

const ERROR_LINES = [
  new RegExp(`^(?:psql:\\S+ )?(?:${SEVERITIES}): `),
  /^(?:psql|pg_restore)(?::\S+|:) error: /,
  // MySQL and MariaDB, with --force.
  /^ERROR \d+/,
]

/**
 * An image creates its first role and database on an empty volume, and `pg_dumpall` drops or creates them
 * again. If they aren't empty, the dump's tables fail with errors of their own.
 */
const BOOTSTRAP_ERROR =
  /ERROR: +(?:current user cannot be dropped|cannot drop role \S+ because it is required by the database system|cannot drop the currently open database|(?:role|database) ".*" already exists)$/

export const isLoadError = (line: string): boolean =>
  ERROR_LINES.some((pattern) => pattern.test(line)) && !BOOTSTRAP_ERROR.test(line)
