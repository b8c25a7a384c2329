import { chownSync, existsSync, lstatSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { API_ROLES, type ApiRole, DroverError } from '@drover/protocol'
import { makeToken, tokenText } from '@drover/protocol/node'
import { tokenDigest } from '../api/authorize.ts'
import { type Home, makeHome, readKeys, readSettings, type Settings, SettingsSchema } from '../home.ts'
import { openDatabase } from '../open-database.ts'
import { placeOfLogin } from '../place-of-login.ts'
import { insertApiToken } from '../store/api-tokens.ts'
import { readArguments } from './arguments.ts'

const DAY = 86_400_000
const LIFE = 365 * DAY

/** The JSON line that `init` prints, with everything a CLI profile needs. The token is shown only once. */
export type InitAnswer = {
  readonly url: string
  readonly pin: string
  readonly key: string
  readonly fingerprint: string
  readonly token: string
}

/** The data directory, SQLite binding and current time, for commands that open the database. */
export type Place = { readonly home: Home; readonly nativeBinding?: string; readonly now: number }

/** Creates any missing folders, keys, certificate and settings, and a new admin API token. Safe to repeat. */
export const init = async (argv: readonly string[], place: Place): Promise<InitAnswer> => {
  const { values } = readArguments(argv, {
    advertise: { type: 'string', multiple: true },
    listen: { type: 'string' },
    owner: { type: 'string', default: 'admin' },
  })
  const settings = settingsFrom(values.advertise ?? [], values.listen)
  const { home } = place
  await makeHome(home, settings)
  const answer = await newApiToken(place, { owner: values.owner, role: 'admin' })
  giveToOwner(home.root)
  return answer
}

/** Listens on both IP families if any advertised address is IPv6. */
const listenOn = (advertise: readonly string[]): string =>
  advertise.some((url) => url.startsWith('https://[')) ? '[::]:8443' : '0.0.0.0:8443'

const settingsFrom = (advertise: readonly string[], listen = listenOn(advertise)): Settings => {
  const [, six, other = '', port = ''] = /^(?:\[(.*)\]|(.*)):(\d+)$/.exec(listen) ?? []
  const host = six ?? other
  const parsed = SettingsSchema.safeParse({
    version: 1,
    listen: { host, port: Number(port) },
    advertise: advertise.map((url) => url.replace(/\/$/, '')),
  })
  if (parsed.success) return parsed.data
  throw new DroverError(
    'request.invalid',
    `add at least one address at which hosts can reach this machine: --advertise https://ADDRESS:8443 (${parsed.error.issues[0]?.message ?? ''})`,
  )
}

/**
 * `recover`: creates a new API token for a user with root access to the coordinator. The role defaults to
 * admin.
 */
export const recover = async (argv: readonly string[], place: Place): Promise<InitAnswer> => {
  const { values } = readArguments(argv, {
    owner: { type: 'string', default: 'admin' },
    role: { type: 'string', default: 'admin' },
  })
  const role = API_ROLES.find((one) => one === values.role)
  if (role === undefined)
    throw new DroverError('request.invalid', `--role must be one of ${API_ROLES.join(', ')}`)
  const answer = await newApiToken(place, { owner: values.owner, role })
  giveToOwner(place.home.root)
  return answer
}

/** Stores a new API token and returns what a profile needs. */
const newApiToken = async (
  place: Place,
  about: { readonly owner: string; readonly role: ApiRole },
): Promise<InitAnswer> => {
  const settings = readSettings(place.home)
  const keys = await readKeys(place.home)
  const { db, close } = await openDatabase(place.home, {
    now: place.now,
    ...(place.nativeBinding === undefined ? {} : { nativeBinding: place.nativeBinding }),
  })
  const token = makeToken('api')
  await insertApiToken(db, {
    id: token.id,
    digest: tokenDigest(token.secret),
    role: about.role,
    owner: about.owner,
    created_at: place.now,
    expires_at: place.now + LIFE,
    revoked_at: null,
  })
  await close()
  return { ...placeOfLogin(settings, keys), token: tokenText(token) }
}

/** When running as root, recursively gives the data directory's files to its owner, the service user. */
export const giveToOwner = (root: string): void => {
  if (process.getuid?.() !== 0 || !existsSync(root)) return
  const { uid, gid } = statSync(root)
  const give = (path: string): void => {
    chownSync(path, uid, gid)
    if (lstatSync(path).isDirectory()) for (const name of readdirSync(path)) give(join(path, name))
  }
  give(root)
}
