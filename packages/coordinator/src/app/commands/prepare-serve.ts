import { accessSync, constants, existsSync, mkdirSync, statSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import {
  type DataDir,
  initDataDir,
  readKeys,
  readSettings,
  type Settings,
  SettingsSchema,
} from '../../system/data-dir.ts'
import { refuseCommand } from './arguments.ts'
import { lockDataDir, runAsOwnerOfAsync } from './data-dir-access.ts'
import { type DatabaseCommandContext, settingsFrom } from './init.ts'

type Env = Readonly<Record<string, string | undefined>>

const ADVERTISE_HINT =
  'Set it to the address at which hosts reach this machine, such as https://10.0.0.11:8443'

const firstStartText = (
  command: string,
): string => `The coordinator has created its keys. It never logs a secret.
To log in, and then create the key that recovers its backups:
  ${command} | drover login
  drover backup key create
`

const FIRST_START = {
  container: firstStartText('docker compose exec -T coordinator drover-coordinator recover'),
  other: firstStartText('drover-coordinator recover'),
}

/** Returns the settings from DROVER_ADVERTISE and DROVER_LISTEN, or null if DROVER_ADVERTISE is unset. */
const settingsFromEnv = (env: Env): Settings | null => {
  const urls = (env['DROVER_ADVERTISE']?.match(/[^\s,]+/g) ?? []).map((url) => url.replace(/\/$/, ''))
  const listen = env['DROVER_LISTEN']?.trim() || undefined
  if (urls.length === 0) return null
  if (!SettingsSchema.shape.advertise.safeParse(urls).success || !urls.every((url) => URL.canParse(url)))
    refuseCommand(`DROVER_ADVERTISE isn't an https:// address, or a list of up to 16. ${ADVERTISE_HINT}`)
  try {
    return settingsFrom(urls, listen)
  } catch {
    return refuseCommand("DROVER_LISTEN isn't an address and a port. Set it to one such as 0.0.0.0:8443")
  }
}

/** A bind mount keeps the owner that it has on the host, which is seldom the container's user. */
const requireOwnFolder = (root: string): void => {
  const uid = process.getuid?.()
  try {
    mkdirSync(root, { recursive: true, mode: 0o700 })
    accessSync(root, constants.W_OK)
    if (uid === 0 || statSync(root).uid === uid) return
  } catch {
    // Reported below.
  }
  refuseCommand(
    `${root} must be writable, and belong to user ${String(uid)}. Mount a volume there, or for a mounted folder run: sudo chown -R ${String(uid)} FOLDER`,
  )
}

const applySettings = async (dataDir: DataDir, wanted: Settings): Promise<void> => {
  if (existsSync(dataDir.settings)) {
    const { advertise, listen } = readSettings(dataDir)
    if (isDeepStrictEqual([advertise, listen], [wanted.advertise, wanted.listen])) return
  }
  // Throws if a key is lost. Otherwise initDataDir would generate a new key that no host trusts.
  if (existsSync(dataDir.database)) await readKeys(dataDir)
  await initDataDir(dataDir, wanted)
}

/**
 * Locks the data directory for `serve`, and returns the release function. With DROVER_ADVERTISE it also
 * creates missing keys and writes the settings. Unlike `init` it creates no API token or recovery key,
 * because its output goes to a log.
 */
export const prepareServe = async (
  target: DatabaseCommandContext,
  { env, err }: { readonly env: Env; readonly err: (text: string) => void },
): Promise<() => void> => {
  const { dataDir } = target
  const wanted = settingsFromEnv(env)
  const isContainer = env['DROVER_CONTAINER'] === '1'
  if (wanted !== null || isContainer) requireOwnFolder(dataDir.root)
  const isFirstStart = !existsSync(dataDir.settings)
  if (wanted === null) {
    if (isContainer && isFirstStart)
      refuseCommand(`the first start needs DROVER_ADVERTISE. ${ADVERTISE_HINT}`)
    readSettings(dataDir)
    return lockDataDir(target)
  }
  // The lock comes first, so that a second coordinator can't change the settings of a running one.
  const unlock = lockDataDir(target)
  try {
    await runAsOwnerOfAsync(dataDir.root, () => applySettings(dataDir, wanted))
  } catch (error) {
    unlock()
    throw error
  }
  if (isFirstStart) err(FIRST_START[isContainer ? 'container' : 'other'])
  return unlock
}
