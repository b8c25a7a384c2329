import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import * as z from 'zod'
import { tryOr, tryParseJson } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { readTextFile } from '../input/read-text.ts'
import { replaceFile } from '../replace-file.ts'

/**
 * The CLI's connection settings: the coordinator's URL, its TLS pin and public key, and the API token.
 * Written by `drover init`.
 */
export const ProfileSchema = z.strictObject({
  version: z.literal(1),
  url: z.string().regex(/^https:\/\/[^\s/?#@]+$/),
  pin: z.string().regex(/^sha256\/\/[A-Za-z0-9+/]{43}=$/),
  key: z.string().startsWith('drvk1_'),
  token: z.string().startsWith('drvp1_'),
  /**
   * The coordinator's start counter (epoch) when it was last seen. Announcements of a new TLS key that carry
   * an older epoch are ignored.
   */
  epoch: z.int().min(0).exactOptional(),
})
/** `urls` lists all coordinators that share a PostgreSQL database, starting with the last to answer. */
export type Profile = z.infer<typeof ProfileSchema> & { readonly urls?: readonly string[] }

const faultOf = (json: unknown, { issues: [issue] }: z.ZodError): string =>
  json === null ? "it isn't valid JSON" : [...(issue?.path ?? []).map(String), issue?.message].join(': ')

/** Reads the profile. Throws if other users can read or write it. */
export const readProfileFile = (path: string): Profile => {
  if (!existsSync(path))
    throw new CliError(1, `no profile at ${path}`, {
      remedy:
        'Set up a coordinator with drover up HOST, or log in to an existing one with drover login.\nIf its machine is lost, restore it first from the other hosts: drover coordinator restore root@HOST...',
    })
  if ((statSync(dirname(path)).mode & 0o002) !== 0)
    throw new CliError(1, `anyone can write to the folder of ${path}: run chmod o-w ${dirname(path)}`)
  const { mode, uid } = statSync(path)
  if ((mode & 0o077) !== 0) throw new CliError(1, `other users can read ${path}: run chmod 600 ${path}`)
  if (uid !== process.getuid?.()) throw new CliError(1, `${path} belongs to another user`)
  const json = tryParseJson(readTextFile(path))
  const parsed = ProfileSchema.safeParse(json)
  if (!parsed.success)
    throw new CliError(
      1,
      `${path} isn't a Drover profile (${faultOf(json, parsed.error)}): log in again with \`drover login\``,
    )
  return { ...readEpoch(path, parsed.data.key), ...parsed.data }
}

/**
 * The coordinator's start counter (epoch) and the standbys' URLs are stored in their own file next to the
 * profile, because released CLIs reject a profile with more fields.
 */
export const epochPath = (profile: string): string => `${profile}.epoch`

const EpochSchema = z.object({
  key: z.string(),
  epoch: z.int().min(0).exactOptional(),
  urls: z.array(ProfileSchema.shape.url.refine((url) => URL.canParse(url))).exactOptional(),
})

/**
 * Reads the saved start counter (epoch) of the coordinator. Ignores one saved for a different coordinator
 * key, because an older CLI may have logged in to another coordinator without updating the epoch file.
 */
const readEpoch = (path: string, key: string): Pick<Profile, 'epoch' | 'urls'> => {
  if (!existsSync(epochPath(path))) return {}
  const { data } = EpochSchema.safeParse(tryParseJson(readFileSync(epochPath(path), 'utf8')))
  const { key: savedKey, ...saved } = data ?? { key: null }
  return savedKey === key ? saved : {}
}

export const writePrivate = (path: string, content: string | Uint8Array): void =>
  replaceFile(path, content, 0o600)

const toJson = (value: object): string => `${JSON.stringify(value, null, 2)}\n`

/** Writes a profile atomically, readable only by its owner. */
export const writeProfileFile = ({ epoch, urls, ...profile }: Profile, path: string): void => {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  if (epoch !== undefined || urls !== undefined)
    writePrivate(epochPath(path), toJson({ key: profile.key, epoch, urls }))
  writePrivate(path, toJson(profile))
}

const CoordinatorSchema = z.object({ url: z.string(), key: z.string() })

/** Tells which coordinator a file is for, even if it isn't usable as a profile. */
export const peekProfile = (path: string): Pick<Profile, 'url' | 'key'> | null =>
  tryOr(() => CoordinatorSchema.parse(tryParseJson(readTextFile(path))), null)
