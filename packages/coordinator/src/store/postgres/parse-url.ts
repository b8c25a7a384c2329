import { readFileSync } from 'node:fs'
import { DroverError } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { fileErrorText } from '../../system/file-error-text.ts'

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const

/** Where and how to connect, as plain data that a worker thread can receive. */
export type PostgresTarget = {
  /** Names the database in messages, without the password. */
  readonly label: string
  /** A name, an IP address, or the folder of a Unix socket. */
  readonly host: string
  readonly port: number
  readonly user: string
  readonly password: string
  readonly database: string
  readonly options: string
  readonly sslMode: (typeof SSL_MODES)[number]
  /** What comes before a parameter that is added to the URL. */
  readonly separator: '?' | '&'
  readonly isSslModeGiven: boolean
  /** In PEM format. */
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string }
}

const TLS_FILES = { sslrootcert: 'ca', sslcert: 'cert', sslkey: 'key' } as const
const SUPPORTED_PARAMETERS = [
  'host',
  'port',
  'user',
  'password',
  'dbname',
  'options',
  'sslmode',
  ...Object.keys(TLS_FILES),
]
/** Hosting providers put these parameters into their URLs. Drover ignores them and uses its own settings. */
const IGNORED_PARAMETERS = ['application_name', 'channel_binding', 'connect_timeout', 'target_session_attrs']

const ENCODE_HINT = 'In the user name and password, write @ / ? # and % as %40 %2F %3F %23 and %25.'

/** No message quotes the URL: in a malformed one, any part can be a piece of the password. */
const refuse = (problem: string, hint = ''): never => {
  throw new DroverError(
    'request.invalid',
    `the database URL ${problem}.\nWrite it as postgres://USER:PASSWORD@HOST:5432/DATABASE. ${hint}`.trim(),
  )
}

const decode = (part: string): string => {
  try {
    return decodeURIComponent(part)
  } catch {
    return refuse('has an invalid % escape', ENCODE_HINT)
  }
}

/** Stands in for the empty host of a Unix socket's URL, which `URL` doesn't accept after a user name. */
const NO_HOST = 'no-host.invalid'

const splitUrl = (text: string): URL => {
  if (!/^postgres(?:ql)?:\/\//.test(text)) refuse("doesn't start with postgres://")
  if (/[\0\r\n]|%00/.test(text)) refuse('has a line break or a NUL character')
  if (/^[^/]*\/\/(?:[^/]*@)?[^/@]*,[^/@]*\/[^@]*$/.test(text))
    refuse('names several hosts', 'Use one address that always leads to the primary.')
  // In libpq's URLs, a + isn't a space.
  const url = URL.parse(text.replaceAll('+', '%2B').replace(/^([^/]*\/\/[^/]*@)\//, `$1${NO_HOST}/`))
  if (url === null || text.includes('#') || `${url.pathname}${url.search}`.includes('@'))
    return refuse("can't be parsed", ENCODE_HINT)
  if (
    [...url.searchParams.keys()].some(
      (key) => !SUPPORTED_PARAMETERS.includes(key) && !IGNORED_PARAMETERS.includes(key),
    )
  )
    refuse('has an unknown parameter', `After a ?, it can have ${SUPPORTED_PARAMETERS.join(', ')}.`)
  return url
}

const readTlsFile = (parameter: string, file: string): Uint8Array => {
  try {
    return readFileSync(file)
  } catch (error) {
    throw new DroverError(
      'request.invalid',
      `can't read ${file}, the database URL's ${parameter} (${fileErrorText(error)}).\nGive an absolute path that the coordinator's user can read, such as in /etc. The service can't see /home, /root or /tmp.`,
    )
  }
}

const readTlsFiles = (parameters: URLSearchParams): PostgresTarget['tls'] =>
  Object.fromEntries(
    Object.entries(TLS_FILES).flatMap(([parameter, field]) => {
      const file = parameters.get(parameter)
      return file === null || file === 'system'
        ? []
        : [[field, decodeText(readTlsFile(parameter, file), file)]]
    }),
  )

/** True for a Unix socket or a loopback address, whose traffic never leaves this machine. */
const isLocal = (host: string): boolean => /^(?:\/.*|localhost|127(?:\.\d+){3}|::1)$/i.test(host)

const sslModeOf = (host: string, parameters: URLSearchParams): PostgresTarget['sslMode'] => {
  const usual = isLocal(host) && !parameters.has('sslrootcert') ? 'prefer' : 'verify-full'
  const mode = parameters.get('sslmode') ?? usual
  return (
    SSL_MODES.find((known) => known === mode) ??
    refuse('has an unknown sslmode', `It can be ${SSL_MODES.join(', ')}.`)
  )
}

const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host)

/** Parses a URL in libpq's format, and reads the certificate files that it names. */
export const parsePostgresUrl = (text: string): PostgresTarget => {
  const url = splitUrl(text.trim())
  const parameters = url.searchParams
  const part = (name: string, inUrl: string): string => parameters.get(name) ?? decode(inUrl)
  const host =
    part('host', url.hostname.replace(NO_HOST, '').replaceAll(/[[\]]/g, '')) || refuse('has no host')
  const port = Number(part('port', url.port) || 5432)
  if (!Number.isInteger(port) || port < 1 || port > 65_535) refuse('has an invalid port')
  const user = part('user', url.username) || refuse('has no user name')
  const database = part('dbname', url.pathname.slice(1)) || refuse('names no database')
  return {
    label: `${bracketed(host)}:${String(port)}/${database}`,
    host,
    port,
    user,
    database,
    password: part('password', url.password),
    options: parameters.get('options') ?? '',
    sslMode: sslModeOf(host, parameters),
    separator: text.includes('?') ? '&' : '?',
    isSslModeGiven: parameters.has('sslmode'),
    tls: readTlsFiles(parameters),
  }
}
