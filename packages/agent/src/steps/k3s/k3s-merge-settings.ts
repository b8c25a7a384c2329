import { DroverError, K3S_LAYOUT, renderK3sConfig } from '@drover/protocol'
import { renderFileHashes, renderStateFile } from '../../core/k3s/install/markers.ts'
import { haveSameSettings, withoutConfigKeys } from '../../core/k3s/settings/kept-settings.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { FILE_HASHES_PATH, hashOfK3sFile, readFileHashes } from '../../host/read/changed-files.ts'
import {
  HOST_PATHS,
  k3sSettingsDigest,
  k3sSettingsDigests,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import { saveFiles, undoFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'

type Context = StepContext<'k3s.merge-settings'>
type ConfigTexts = readonly [dropIn: string, kept: string]

/**
 * Returns the current and the desired text of Drover's drop-in and 60-adopted.yaml. A missing file counts as
 * empty.
 */
const readTexts = async (
  host: HostReader,
  { params }: Context,
): Promise<{ now: ConfigTexts; next: ConfigTexts }> => {
  const now = [
    (await host.files.text(HOST_PATHS.dropIn)) ?? '',
    (await host.files.text(HOST_PATHS.adopted)) ?? '',
  ] as const
  return { now, next: [renderK3sConfig(params.config), withoutConfigKeys(now[1], params.keys) ?? ''] }
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { cluster, keys } = context.params
  const mismatch = await checkClusterClaim(host, cluster)
  if (mismatch !== null) return mismatch
  const { now, next } = await readTexts(host, context)
  if (now.join() === next.join()) return { is: 'satisfied', message: "the settings are in Drover's drop-in" }
  // Requiring the same settings also keeps the step from adding an option that the host's policy denies.
  return haveSameSettings(now, next)
    ? { is: 'needed', message: `to be moved: ${keys.join(', ')}` }
    : blocked('k3s.adopt', `the files in ${K3S_LAYOUT.dropIns} have changed since the plan was made`)
}

/**
 * If k3s was started with the current drop-in, updates the start record to match the new drop-in. The
 * effective settings are the same, so no restart is needed.
 */
const recordStartWith = async (
  host: HostWriter,
  { params: { role } }: Context,
  dropIn: string,
): Promise<void> => {
  const started = await readK3sStartRecord(host)
  const { settings, earlier } = await k3sSettingsDigests(host, role)
  if (started === null || ![settings, ...earlier].includes(started.settings)) return
  const text: HostReader['files']['text'] = (path) =>
    path === HOST_PATHS.dropIn ? Promise.resolve(dropIn) : host.files.text(path)
  const digest = await k3sSettingsDigest({ ...host, files: { ...host.files, text } }, role)
  await host.files.write(HOST_PATHS.started, renderStateFile({ ...started, settings: digest }), 0o644)
}

/**
 * The start record and file hashes are written before the drop-in, because a retry could no longer read the
 * old drop-in.
 */
const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const [dropIn, kept] = (await readTexts(host, context)).next
  await recordStartWith(host, context, dropIn)
  const hashes = {
    ...(await readFileHashes(host)),
    [HOST_PATHS.dropIn]: [hashOfK3sFile(HOST_PATHS.dropIn, dropIn)],
  }
  await host.files.write(FILE_HASHES_PATH, renderFileHashes(hashes), 0o600)
  await host.files.write(HOST_PATHS.dropIn, dropIn, 0o600)
  await (kept === ''
    ? host.files.remove(HOST_PATHS.adopted)
    : host.files.write(HOST_PATHS.adopted, kept, 0o600))
  return null
}

/** Moves settings from 60-adopted.yaml into Drover's drop-in. k3s reads the same settings afterwards. */
export const k3sMergeSettingsStep: StepModule<'k3s.merge-settings'> = {
  check,
  note: async (host, { order }) =>
    saveFiles(host, order, [HOST_PATHS.started, FILE_HASHES_PATH, HOST_PATHS.dropIn, HOST_PATHS.adopted]),
  apply,
  verify: async (host, context) => {
    const { now, next } = await readTexts(host, context)
    if (now.join() !== next.join())
      throw new DroverError('step.tool', `the files in ${K3S_LAYOUT.dropIns} aren't what Drover wrote`)
    return {}
  },
  undo: undoFiles,
}
