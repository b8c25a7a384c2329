import { DROVER_LAYOUT, DroverError, K3S_LAYOUT, k3sUnitOf, type Role } from '@drover/protocol'
import { SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import {
  type DesiredFile,
  renderUnmanagedConfig,
  unmanagedK3sServiceFiles,
} from '../../core/k3s/install/config-files.ts'
import { K3S_MARKER_FILES } from '../../core/k3s/install/leftovers.ts'
import { DROVER_FILE_HEADER } from '../../core/k3s/install/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { envFileOf, HOST_PATHS, k3sPrograms, readClaimFile } from '../../host/read/k3s-markers.ts'
import { saveFiles, undoUnitFiles } from '../shared/rollback-copies.ts'
import { removePreUnpackedK3s } from './pre-unpack.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { snapshotTimerFiles, startSnapshotTimer, stopSnapshotTimer } from './snapshot-timer.ts'
import { removePreparedRelease } from './release-files.ts'

type Context = StepContext<'k3s.release'>

/** Drover's files that k3s still needs once Drover stops managing it, with their new names. */
const RENAMED_FILES: readonly (readonly [from: string, to: string])[] = [
  [K3S_LAYOUT.serverToken, K3S_LAYOUT.releasedServerToken],
  [K3S_LAYOUT.agentToken, K3S_LAYOUT.releasedAgentToken],
  [DROVER_LAYOUT.sysctlFile, '/etc/sysctl.d/90-kubelet.conf'],
]
/**
 * The files deleted when Drover stops managing k3s. Snapshots aren't among them, nor is Drover's default
 * route, without which k3s can't start.
 */
const REMOVED_FILES: readonly string[] = [
  K3S_LAYOUT.dropIn,
  SECRET_OPTIONS_PATH,
  ...K3S_MARKER_FILES,
  DROVER_LAYOUT.sysctlBefore,
]

/** Overrides the references to named secrets in the released config with their values. */
const RELEASED_SECRETS = `${K3S_LAYOUT.dropIns}/51-k3s-secrets.yaml`

const desiredFiles = async (host: HostReader, role: Role): Promise<readonly DesiredFile[]> => {
  const dropIn = await host.files.text(HOST_PATHS.dropIn)
  const env = await host.files.text(envFileOf(role))
  const secrets = await host.files.text(absolutePath(SECRET_OPTIONS_PATH))
  return [
    ...(secrets === null
      ? []
      : [{ path: RELEASED_SECRETS, text: secrets.replace(/^#.*\n/, ''), mode: 0o600 }]),
    ...(dropIn === null
      ? []
      : [{ path: K3S_LAYOUT.released, text: renderUnmanagedConfig(dropIn, role), mode: 0o600 }]),
    ...(env?.includes(DROVER_FILE_HEADER) === true
      ? [{ path: envFileOf(role), text: env.replace(`${DROVER_FILE_HEADER}\n`, ''), mode: 0o600 }]
      : []),
    ...unmanagedK3sServiceFiles(role, k3sPrograms(host)),
    ...(await snapshotTimerFiles(host, dropIn)),
  ]
}

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const claim = await readClaimFile(host)
  if (claim === 'damaged') return blocked('order.claim', 'claim.json is damaged')
  if (claim === null) return { is: 'satisfied', message: "no k3s here is Drover's" }
  return claim.cluster === params.cluster
    ? { is: 'needed', message: `this host belongs to cluster ${claim.cluster}` }
    : blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
}

const pathsOf = async (host: HostReader, role: Role): Promise<readonly AbsolutePath[]> => [
  ...new Set(
    [
      ...(await desiredFiles(host, role)).map(({ path }) => path),
      ...RENAMED_FILES.flat(),
      ...REMOVED_FILES,
      k3sPrograms(host).nextBinary,
      DROVER_LAYOUT.claim,
    ].map((path) => absolutePath(path)),
  ),
]

/**
 * Writes the new files first, so that k3s finds its settings whenever it starts. The host's cluster
 * membership record (claim) is removed last, because its absence marks the step as complete.
 */
const apply = async (host: HostWriter, { params }: Context): Promise<{ changed: string[] }> => {
  const { role } = params
  const files = await desiredFiles(host, role)
  for (const [from, to] of RENAMED_FILES)
    if (await host.files.has(absolutePath(from))) await host.files.copy(absolutePath(from), absolutePath(to))
  for (const { path, text, mode } of files) await host.files.write(absolutePath(path), text, mode)
  for (const path of [...RENAMED_FILES.map(([from]) => from), ...REMOVED_FILES, k3sPrograms(host).nextBinary])
    await host.files.remove(absolutePath(path))
  await removePreUnpackedK3s(host)
  await removePreparedRelease(host)
  await host.units.reload()
  await startSnapshotTimer(host)
  await host.files.remove(absolutePath(DROVER_LAYOUT.claim))
  return { changed: files.map(({ path }) => path) }
}

const verify: StepModule<'k3s.release'>['verify'] = async (host, { params }, receipt) => {
  const unit = await host.units.state(k3sUnitOf(params.role))
  if ((await readClaimFile(host)) !== null || unit.stale)
    throw new DroverError('step.tool', `${unit.stale ? 'the service is stale' : 'the claim is still there'}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/** Releases k3s from Drover's management. It keeps running, with its settings in standard k3s files. */
export const k3sReleaseStep: StepModule<'k3s.release'> = {
  check,
  note: async (host, { order, params }) => saveFiles(host, order, await pathsOf(host, params.role)),
  apply,
  verify,
  undo: async (host, context, notes) => {
    await stopSnapshotTimer(host)
    await undoUnitFiles(host, context, notes)
  },
}
