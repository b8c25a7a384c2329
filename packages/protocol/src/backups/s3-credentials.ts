import * as z from 'zod'
import { DroverError } from '../errors/index.ts'

const printableAsciiSchema = (max: number) =>
  z
    .string()
    .max(max)
    .regex(/^[\x21-\x7e]+$/, 'must be ASCII without spaces')

export const S3CredentialsSchema = z.strictObject({
  accessKeyId: printableAsciiSchema(256),
  secretAccessKey: printableAsciiSchema(256),
  sessionToken: printableAsciiSchema(8192).exactOptional(),
})
export type S3Credentials = z.infer<typeof S3CredentialsSchema>

type Field = keyof S3Credentials
type Entry = { readonly section: string; readonly field: Field; readonly value: string }

/** The names that AWS, rclone, s3cmd, MinIO and k3s use, without case and punctuation. */
const FIELD_NAMES: readonly (readonly [Field, RegExp])[] = [
  ['accessKeyId', /^(?:aws|etcds3)?accesskey(?:id)?$/],
  ['secretAccessKey', /^(?:aws|etcds3)?secret(?:access)?key$/],
  ['sessionToken', /^(?:aws|etcds3)?sessiontoken$/],
]

const fieldOf = (name: string): Field | undefined =>
  FIELD_NAMES.find(([, pattern]) => pattern.test(name.toLowerCase().replaceAll(/[^a-z3]/g, '')))?.[0]

const invalidRequestError = (problem: string): DroverError => new DroverError('request.invalid', problem)

// `util.parseEnv` and the `ini` package don't fit: both silently cut the secret `x#y` to `x`.
const ASSIGNMENT = /([\w-]{1,40})["']?\s*[=:]\s*(?:"([^"]*)"|'([^']*)'|([^\s"'{][^\s"']*))/g
/** Text after a value that is neither a comment nor another assignment, and so may belong to the value. */
const CONTINUATION = /^["'\w]|^\s+\w[^=:]*$/

/** Returns an assignment's value, and refuses one that tools read in different ways. */
const valueOf = (match: RegExpExecArray): string => {
  const [all, name = '', double, single, bare = ''] = match
  const unescaped = double?.replaceAll('\\/', '/')
  if (unescaped?.includes('\\') === true || CONTINUATION.test(match.input.slice(match.index + all.length)))
    throw invalidRequestError(
      `${name} in the credentials has a space, a quote or an escape: put the exact key in single quotes`,
    )
  return (unescaped ?? single ?? bare).trim()
}

const readAssignments = (lines: readonly string[]): readonly Entry[] => {
  let section = 'default'
  return lines.flatMap((line) => {
    section = /^\[\s*(?:profile\s+)?(.*?)\s*\]/.exec(line)?.[1] ?? section
    return [...line.matchAll(ASSIGNMENT)].flatMap((match) => {
      const field = fieldOf(match[1] ?? '')
      return field === undefined || valueOf(match) === '' ? [] : [{ section, field, value: valueOf(match) }]
    })
  })
}

/** Reads the CSV file that the AWS console offers for a new access key. */
const readTable = (lines: readonly string[]): readonly Entry[] => {
  const headerAt = lines.findIndex((line) => /secret.*key/i.test(line))
  const [separator = ','] = /[,;\t|]/.exec(lines[headerAt] ?? '') ?? []
  const [header = [], ...rows] = lines
    .slice(headerAt)
    .filter((line) => line.includes(separator))
    .map((line) => line.split(separator).map((cell) => cell.replaceAll(/^[\s"']+|[\s"']+$/g, '')))
  const fields = header.map(fieldOf)
  return rows.flatMap((row) =>
    row.flatMap((value, column) => {
      const field = fields[column]
      return field === undefined || value === '' ? [] : [{ section: 'default', field, value }]
    }),
  )
}

const chooseSection = (entries: readonly Entry[], profile: string | undefined): string => {
  const sections = [...new Set(entries.map(({ section }) => section))]
  const [only = 'default', second] = sections
  if (second === undefined && (only === 'default' || profile === undefined)) return only
  if (sections.includes(profile ?? 'default')) return profile ?? 'default'
  throw invalidRequestError(
    `the credentials have the profiles ${sections.join(', ')}: choose one with AWS_PROFILE`,
  )
}

const validateCredentials = (found: Partial<Record<Field, string>>): S3Credentials => {
  const { data, error } = S3CredentialsSchema.safeParse(found)
  if (data !== undefined) return data
  const field = error.issues[0]?.path[0] as Field
  const name = `AWS_${field.replaceAll(/[A-Z]/g, '_$&').toUpperCase()}`
  throw invalidRequestError(
    found[field] === undefined
      ? `the credentials have no ${name}`
      : `${name} in the credentials is too long, or has spaces or characters that aren't ASCII`,
  )
}

/**
 * Finds S3 credentials in INI, environment, YAML, JSON or CSV text. Throws `request.invalid` with a message
 * that quotes no value.
 */
export const parseS3Credentials = (text: string, profile?: string): S3Credentials => {
  const lines = text
    .split(/\r\n?|\n/)
    .map((line) => line.trim())
    .filter((line) => !/^[#;]/.test(line))
  const assigned = readAssignments(lines)
  const entries = assigned.length > 0 ? assigned : readTable(lines)
  const chosen = chooseSection(entries, profile)
  const found: Partial<Record<Field, string>> = {}
  for (const { field, value } of entries.filter(({ section }) => section === chosen)) {
    if ((found[field] ?? value) !== value)
      throw invalidRequestError('the credentials have several keys: keep only one')
    found[field] = value
  }
  return validateCredentials(found)
}

type Environment = Readonly<Record<string, string | undefined>>

const firstSet = (env: Environment, ...names: readonly string[]): string | undefined =>
  names.map((name) => env[name]?.trim()).find((value) => value !== undefined && value !== '')

/** Returns the credentials in a file's text or, without a file, in the AWS variables. */
export const s3CredentialsFrom = (fileText: string | null, env: Environment): S3Credentials => {
  if (fileText !== null) return parseS3Credentials(fileText, firstSet(env, 'AWS_PROFILE'))
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'ACCESS_KEY_ID',
    'SECRET_ACCESS_KEY',
    'SESSION_TOKEN',
  ].map((name) => firstSet(env, `AWS_${name}`))
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw invalidRequestError(
      'S3 needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add --credentials-file FILE',
    )
  return validateCredentials({
    accessKeyId,
    secretAccessKey,
    ...(sessionToken === undefined ? {} : { sessionToken }),
  })
}

/** Returns the endpoint and the region that the AWS variables name. */
export const s3AddressFromEnv = (env: Environment): { endpoint: string | null; region: string | null } => ({
  endpoint: firstSet(env, 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL') ?? null,
  region: firstSet(env, 'AWS_REGION', 'AWS_DEFAULT_REGION') ?? null,
})
