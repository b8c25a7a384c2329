import { hash } from 'node:crypto'
import { DROVER_LAYOUT, k3sUnitOf, nodeIpFromConfig, type Role } from '@drover/protocol'
import * as z from 'zod'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { readDatastoresOnDisk } from '../../host/read/datastore.ts'
import { isK3sUp } from '../../host/read/services.ts'
import {
  envFileOf,
  HOST_PATHS,
  k3sSettingsDigest,
  readClaim,
  readCredentialsMarker,
  readK3sStartRecord,
  unitFileOf,
} from '../../host/read/k3s-markers.ts'
import { tokenFiles, tokenHash } from '../../host/read/tokens.ts'
import { readWorkingFiles, restoreWorkingFiles, WorkingFilesSchema } from '../files/working-files.ts'

const MAX_BYTES = 268_435_456
const FILE = absolutePath(DROVER_LAYOUT.workingSettings)

/** What ties a host to its cluster. Settings are only rolled back while all of it is unchanged. */
const IdentitySchema = z.object({
  incarnation: z.int(),
  address: z.string().nullable(),
  etcd: z.boolean(),
  credentials: z.string(),
})
export type K3sIdentity = z.infer<typeof IdentitySchema>

const WorkingSettingsSchema = z.object({
  digest: z.string(),
  identity: IdentitySchema,
  dropIn: z.string(),
  unit: z.string(),
  env: z.string().nullable(),
  specFiles: WorkingFilesSchema.optional(),
})
/**
 * The files with which k3s was last seen up, and their digest as in the start record. `env` is null unless
 * Drover wrote that file. Tokens are never copied.
 */
export type WorkingSettings = z.infer<typeof WorkingSettingsSchema>

export const readK3sIdentity = async (host: HostReader, role: Role): Promise<K3sIdentity> => {
  const tokens = await Promise.all(tokenFiles(role).map(({ path }) => tokenHash(host, path)))
  const { held } = await readCredentialsMarker(host)
  return {
    incarnation: (await readClaim(host))?.incarnation ?? 0,
    address: nodeIpFromConfig((await host.files.text(HOST_PATHS.dropIn)) ?? ''),
    etcd: (await readDatastoresOnDisk(host)).etcd,
    credentials: hash('sha256', JSON.stringify([tokens, held])),
  }
}

export const readWorkingSettings = async (host: HostReader): Promise<WorkingSettings | null> =>
  parseJsonAs(WorkingSettingsSchema, Buffer.from((await host.files.read(FILE, MAX_BYTES)) ?? []).toString())

/**
 * Saves k3s's settings before they are overwritten, if k3s is up and was started with them. Saving them this
 * late also covers a k3s that was adopted, or started by an older Drover agent. `replaced` lists further
 * files that the change may overwrite.
 */
export const saveWorkingSettings = async (
  host: HostWriter,
  role: Role,
  replaced: readonly AbsolutePath[] = [],
): Promise<void> => {
  const started = await readK3sStartRecord(host)
  if (started === null || started.settings !== (await k3sSettingsDigest(host, role))) return
  const state = await host.units.state(k3sUnitOf(role))
  if (state.invocation === started.before || !(await isK3sUp(host, role, state))) return
  const env = await host.files.text(envFileOf(role))
  const saved: WorkingSettings = {
    digest: started.settings,
    identity: await readK3sIdentity(host, role),
    dropIn: (await host.files.text(HOST_PATHS.dropIn)) ?? '',
    unit: (await host.files.text(unitFileOf(role))) ?? '',
    env: env !== null && hasDroverHeader(env) ? env : null,
    specFiles: await readWorkingFiles(host, replaced),
  }
  await host.files.write(FILE, `${JSON.stringify(saved)}\n`, 0o600)
}

/** Writes the saved files back. Idempotent. */
export const restoreWorkingSettings = async (
  host: HostWriter,
  role: Role,
  { dropIn, unit, env, specFiles }: WorkingSettings,
): Promise<void> => {
  await restoreWorkingFiles(host, specFiles)
  await host.files.write(HOST_PATHS.dropIn, dropIn, 0o600)
  await host.files.write(unitFileOf(role), unit, 0o644)
  if (hasDroverHeader((await host.files.text(envFileOf(role))) ?? ''))
    await (env === null ? host.files.remove(envFileOf(role)) : host.files.write(envFileOf(role), env, 0o600))
  await host.units.reload()
}
