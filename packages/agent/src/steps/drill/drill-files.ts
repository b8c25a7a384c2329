import { DROVER_LAYOUT, DroverError, k3sBinaryAssetName } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import {
  DRILL_LAYOUT,
  DRILL_STOP_SCRIPT,
  renderDrillConfig,
  renderDrillScript,
} from '../../core/drill/drill-unit.ts'
import { readK3sService, readK3sStartFlags } from '../../core/k3s/settings/startup.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, parentFolderOf } from '../../host/path.ts'
import { fileSourceOf } from '../../host/read/k3s-settings.ts'
import { fetchReleaseFile } from '../download/fetch-release-file.ts'
import type { StepContext } from '../shared/step.ts'
import { sendBackupRequest } from '../snapshots/backup-request.ts'
import { k3sPrograms } from '../../host/read/k3s-programs.ts'

type Context = StepContext<'backup.drill'>

const BINARY = absolutePath(DRILL_LAYOUT.binary)

/** Hashes the copy too, because an upgrade may replace the original meanwhile. */
const copyLocalBinary = async (host: HostWriter, sha256: string): Promise<boolean> => {
  for (const path of [k3sPrograms(host).binary, absolutePath(DROVER_LAYOUT.previousBinary)]) {
    if ((await host.files.sha256(path)) !== sha256) continue
    await host.files.copy(path, BINARY)
    if ((await host.files.sha256(BINARY)) === sha256) return true
  }
  return false
}

const provideBinary = async (host: HostWriter, context: Context): Promise<void> => {
  const { snapshot, k3s } = context.params
  if (!(await copyLocalBinary(host, k3s.sha256))) {
    context.reportProgress(`downloading k3s ${snapshot.version}`)
    const wanted = { sha256: k3s.sha256, releaseName: k3sBinaryAssetName(k3s.arch), maxBytes: 512 * MIB }
    const params = { version: snapshot.version, origin: k3s.origin }
    await fetchReleaseFile(host, { ...context, params }, { wanted, to: BINARY })
  }
  await host.files.setMode(BINARY, 0o700)
}

const downloadSnapshot = async (host: HostWriter, context: Context): Promise<void> => {
  const { params, settings, secrets, reportProgress } = context
  const { snapshot } = params
  const to = absolutePath(DRILL_LAYOUT[snapshot.datastore])
  await host.files.makeFolder(parentFolderOf(absolutePath(DRILL_LAYOUT.sqlite)), 0o700)
  reportProgress('downloading the backup')
  const got = await sendBackupRequest(
    { snapshot, settings, ticket: secrets['ticket'] },
    'binary.origin',
    ({ url, ...access }) =>
      host.net.download({
        ...access,
        url: `${url}/drill`,
        to,
        maxBytes: snapshot.bytes,
        onBytes: () => undefined,
        onBusy: reportProgress,
      }),
  )
  if (got.sha256 !== snapshot.sha256)
    throw new DroverError('copy.damaged', `the download isn't snapshot ${snapshot.name}`)
}

/** Fills the drill's folder with k3s, the snapshot, its token and the scripts. */
export const prepareDrillFiles = async (host: HostWriter, context: Context): Promise<void> => {
  await host.files.makeFolder(absolutePath(DRILL_LAYOUT.folder), 0o700)
  await downloadSnapshot(host, context)
  await provideBinary(host, context)
  const source = fileSourceOf(host)
  const { flags } = await readK3sStartFlags(source, await readK3sService(source, 'server'))
  for (const [path, text] of [
    [DRILL_LAYOUT.token, `${context.secrets['backup-token'] ?? ''}\n`],
    [DRILL_LAYOUT.config, renderDrillConfig(flags)],
    [DRILL_LAYOUT.script, renderDrillScript(context.params.snapshot, flags)],
    [DRILL_LAYOUT.stopScript, DRILL_STOP_SCRIPT],
  ] as const)
    await host.files.write(absolutePath(path), text, 0o600)
}
