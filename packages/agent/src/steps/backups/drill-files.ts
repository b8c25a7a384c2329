import { DroverError, k3sBinaryAssetName } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import {
  DRILL_LAYOUT,
  DRILL_STOP_SCRIPT,
  type DrillTask,
  renderDrillConfig,
  renderDrillScript,
} from '../../core/drill/drill-unit.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, parentFolderOf } from '../../host/path.ts'
import { copyVerified, fetchReleaseFile } from '../shared/download.ts'
import type { StepContext } from '../shared/step.ts'
import { HOST_PATHS, k3sPrograms } from '../../host/read/k3s-markers.ts'
import { backupPathOf, downloadWithTicket } from './ticket-requests.ts'
import { readServiceFlags } from '../../host/read/k3s-settings.ts'

export type DrillContext = StepContext<'backup.drill' | 'namespace.read'>

const BINARY = absolutePath(DRILL_LAYOUT.binary)

const provideBinary = async (host: HostWriter, context: DrillContext): Promise<void> => {
  const { snapshot, k3s } = context.params
  const local = [k3sPrograms(host).binary, HOST_PATHS.previousBinary]
  if (!(await copyVerified(host, local, { sha256: k3s.sha256, to: BINARY }))) {
    context.reportProgress(`downloading k3s ${snapshot.version}`)
    const wanted = { sha256: k3s.sha256, releaseName: k3sBinaryAssetName(k3s.arch), maxBytes: 512 * MIB }
    const params = { version: snapshot.version, origin: k3s.origin }
    await fetchReleaseFile(host, { ...context, params }, { wanted, to: BINARY })
  }
  await host.files.setMode(BINARY, 0o700)
}

export const downloadSnapshot = async (host: HostWriter, context: DrillContext): Promise<void> => {
  const { snapshot } = context.params
  const to = absolutePath(DRILL_LAYOUT[snapshot.datastore])
  await host.files.makeFolder(absolutePath(DRILL_LAYOUT.folder), 0o700)
  await host.files.makeFolder(parentFolderOf(absolutePath(DRILL_LAYOUT.sqlite)), 0o700)
  context.reportProgress('downloading the backup')
  const path = `${backupPathOf(snapshot)}/drill`
  const got = await downloadWithTicket(host, context, { path, to, maxBytes: snapshot.bytes })
  if (got.sha256 !== snapshot.sha256)
    throw new DroverError('copy.damaged', `the download isn't snapshot ${snapshot.name}`)
}

/** Adds k3s, the snapshot's token and the scripts to the drill's folder. */
export const prepareDrillFiles = async (
  host: HostWriter,
  context: DrillContext,
  task: DrillTask,
): Promise<void> => {
  await provideBinary(host, context)
  const flags = await readServiceFlags(host, 'server')
  for (const [path, text] of [
    [DRILL_LAYOUT.token, `${context.secrets['backup-token'] ?? ''}\n`],
    [DRILL_LAYOUT.config, renderDrillConfig(flags)],
    [DRILL_LAYOUT.script, renderDrillScript(context.params.snapshot, flags, task)],
    [DRILL_LAYOUT.stopScript, DRILL_STOP_SCRIPT],
  ] as const)
    await host.files.write(absolutePath(path), text, 0o600)
}
