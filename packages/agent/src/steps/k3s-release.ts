import { DROVER, DroverError, K3S, type Role, unitFileOf, unitOf } from '@drover/protocol'
import type { WantedFile } from '../core/k3s/files.ts'
import { releasedConfig, releasedFiles } from '../core/k3s/released-files.ts'
import { K3S_MARKS } from '../core/k3s/remains.ts'
import { OURS } from '../core/k3s/unit.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { type AbsolutePath, absolutePath } from '../host/path.ts'
import { AT, readClaim } from '../host/read/k3s-marks.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { dropUnpacked } from './pieces/unpack-ahead.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'k3s.release'>

/** Drover's files that k3s still needs after the release, with their new names. */
const MOVED: readonly (readonly [from: string, to: string])[] = [
  [K3S.serverToken, K3S.releasedServerToken],
  [K3S.agentToken, K3S.releasedAgentToken],
  [DROVER.sysctlFile, '/etc/sysctl.d/90-kubelet.conf'],
]
/**
 * Drover's own records about k3s. Snapshots stay, and so does a default route, without which k3s can't start.
 */
const REMOVED: readonly string[] = [K3S.dropIn, ...K3S_MARKS, DROVER.sysctlBefore, K3S.nextBinary]

const envOf = (role: Role): AbsolutePath => absolutePath(`${unitFileOf(role)}.env`)

const wanted = async (host: HostReader, role: Role): Promise<readonly WantedFile[]> => {
  const dropIn = await host.files.text(AT.dropIn)
  const env = await host.files.text(envOf(role))
  return [
    ...(dropIn === null ? [] : [{ path: K3S.released, text: releasedConfig(dropIn, role), mode: 0o600 }]),
    ...(env?.includes(OURS) === true
      ? [{ path: envOf(role), text: env.replace(`${OURS}\n`, ''), mode: 0o600 }]
      : []),
    ...releasedFiles(role),
  ]
}

const check = async (host: HostReader, { params }: Context): Promise<Check> => {
  const claim = await readClaim(host)
  if (claim === 'damaged') return blocked('order.claim', 'claim.json is damaged')
  if (claim === null) return { is: 'satisfied', said: "no k3s here is Drover's" }
  return claim.cluster === params.cluster
    ? { is: 'needed', said: `this host belongs to cluster ${claim.cluster}` }
    : blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
}

const pathsOf = async (host: HostReader, role: Role): Promise<readonly AbsolutePath[]> => [
  ...new Set(
    [...(await wanted(host, role)).map(({ path }) => path), ...MOVED.flat(), ...REMOVED, DROVER.claim].map(
      (path) => absolutePath(path),
    ),
  ),
]

/**
 * Writes the new files first, so that k3s finds its settings whenever it starts. The claim is removed last,
 * because its absence means that the step is complete.
 */
const apply = async (host: HostWriter, { params }: Context): Promise<{ changed: string[] }> => {
  const { role } = params
  const files = await wanted(host, role)
  for (const [from, to] of MOVED)
    if (await host.files.has(absolutePath(from))) await host.files.copy(absolutePath(from), absolutePath(to))
  for (const { path, text, mode } of files) await host.files.write(absolutePath(path), text, mode)
  for (const path of [...MOVED.map(([from]) => from), ...REMOVED]) await host.files.remove(absolutePath(path))
  await dropUnpacked(host)
  await host.units.reload()
  await host.files.remove(absolutePath(DROVER.claim))
  return { changed: files.map(({ path }) => path) }
}

const verify: StepModule<'k3s.release'>['verify'] = async (host, { params }, receipt) => {
  const unit = await host.units.state(unitOf(params.role))
  if ((await readClaim(host)) !== null || unit.stale)
    throw new DroverError('step.tool', `${unit.stale ? 'the service is stale' : 'the claim is still there'}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/** Releases k3s from Drover's management. It keeps running, with its settings in standard k3s files. */
export const k3sRelease: StepModule<'k3s.release'> = {
  kind: 'k3s.release',
  check,
  note: async (host, { order, params }) =>
    setAside(host, asideFolder(order), await pathsOf(host, params.role)),
  apply,
  verify,
  undo: async (host, _context, notes) => {
    await putBack(host, AsideSchema.parse(notes))
    await host.units.reload()
  },
}
