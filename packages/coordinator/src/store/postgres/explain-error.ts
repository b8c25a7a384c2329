import { DroverError } from '@drover/protocol'
import { NO_PASSWORD, NO_TLS } from './connect.ts'
import type { PostgresTarget } from './parse-url.ts'

/** An error after which a later attempt can succeed without a change to the coordinator's settings. */
export class PostgresUnavailableError extends DroverError {
  constructor(message: string) {
    super('internal', message)
  }
}

/** Builds the error for a server or database that Drover can't use as it is. */
export const unusableError = ({ label }: PostgresTarget, problem: string, remedy: string): DroverError =>
  new DroverError('request.invalid', `PostgreSQL at ${label} ${problem}.\n${remedy}`)

const quote = (name: string): string => `"${name.replaceAll('"', '""')}"`

const WHERE =
  "An installed coordinator has the URL in its data directory's database.json, or in DROVER_DATABASE_URL."

const useSslMode = ({ isSslModeGiven, separator }: PostgresTarget, mode: PostgresTarget['sslMode']): string =>
  isSslModeGiven
    ? `change the database URL's sslmode to ${mode}`
    : `add ${separator}sslmode=${mode} to the end of the database URL`

type Explanation = readonly [
  matches: RegExp,
  explain: (target: PostgresTarget, detail: string) => readonly [problem: string, remedy: string],
]

/** Each pattern is tested against `CODE message`. Codes of five characters are SQLSTATEs. */
const EXPLANATIONS: readonly Explanation[] = [
  [
    /^28P01|^08P01 .*authentication failed/,
    ({ user }) => [
      `rejects the user ${user} or its password`,
      'Correct them in the database URL. In a password, write @ / ? # and % as %40 %2F %3F %23 and %25.',
    ],
  ],
  [
    new RegExp(NO_PASSWORD),
    ({ user }) => [
      `wants a password for ${user}`,
      'Add it to the database URL: postgres://USER:PASSWORD@HOST:5432/DATABASE',
    ],
  ],
  [
    /^28000/,
    (_, detail) => [
      `refuses the login (${detail})`,
      "Check the user and sslmode in the database URL, and allow this machine in the server's pg_hba.conf.",
    ],
  ],
  [
    /^3D000|^08P01 no such database/,
    ({ database, user }) => [
      `has no database ${database}`,
      `Create it in psql: CREATE DATABASE ${quote(database)} OWNER ${quote(user)};`,
    ],
  ],
  [
    /^42501|^3F000/,
    ({ database, user }, detail) => [
      `doesn't give ${user} enough rights (${detail})`,
      `Use the same user on every coordinator, and make it the owner in psql: ALTER DATABASE ${quote(database)} OWNER TO ${quote(user)};`,
    ],
  ],
  [
    /^42P07|^42723/,
    (_, detail) => [`has another program's tables (${detail})`, 'Give Drover a database of its own.'],
  ],
  [
    new RegExp(NO_TLS),
    (target) => [
      `doesn't offer TLS, which sslmode=${target.sslMode} needs`,
      `Set ssl = on in its postgresql.conf. Or, on a network that you trust, ${useSslMode(target, 'disable')}.\n${WHERE}`,
    ],
  ],
  [
    /^ERR_TLS_CERT_ALTNAME_INVALID/,
    (target) => [
      `has a certificate that isn't for ${target.host}`,
      `Use one of the certificate's names in the database URL, or ${useSslMode(target, 'verify-ca')}.\n${WHERE}`,
    ],
  ],
  [
    /^\w*(?:CERT|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER)/,
    (target, detail) => [
      `has a certificate that can't be verified (${detail})`,
      target.tls.ca === undefined
        ? `Check that it hasn't expired, and add its CA to the end of the database URL: ${target.separator}sslrootcert=/PATH/ca.crt\nOr, on a network that you trust, ${useSslMode(target, 'require')}.\n${WHERE}`
        : "Check that it hasn't expired, and that the database URL's sslrootcert is its CA.",
    ],
  ],
  [
    /^ERR_(?:SSL|OSSL|TLS)/,
    (_, detail) => [
      `can't be reached over TLS (${detail})`,
      'Check sslmode in the database URL, and the files that sslrootcert, sslcert and sslkey name.',
    ],
  ],
  [
    /error establishing an SSL connection/,
    () => ["doesn't answer as PostgreSQL does", 'Check the host and port in the database URL.'],
  ],
]

/**
 * Returns an error's message, or its code if the message is empty. The message is empty when connecting has
 * failed at several addresses.
 */
export const detailOf = (error: unknown): string => {
  const { code = '', message } = error as NodeJS.ErrnoException
  return message.trim() || code
}

/**
 * Converts a connection or setup error into an error that tells the operator what to do. The original error
 * isn't attached as the cause, so it stays out of the logs.
 */
export const explainError = (target: PostgresTarget, error: unknown): DroverError => {
  if (error instanceof DroverError) return error
  const { code = '' } = error as NodeJS.ErrnoException
  const detail = detailOf(error)
  const explain = EXPLANATIONS.find(([pattern]) => pattern.test(`${code} ${detail}`))?.[1]
  if (explain !== undefined) return unusableError(target, ...explain(target, detail))
  return new PostgresUnavailableError(
    `PostgreSQL at ${target.label} isn't available (${detail}).\nCheck that it is running, and that the database URL has its host and port.`,
  )
}

export const explaining = <T>(target: PostgresTarget, work: Promise<T>): Promise<T> =>
  work.catch((error: unknown) => Promise.reject(explainError(target, error)))
