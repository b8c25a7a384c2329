import {
  chartFileName,
  DroverError,
  K3S_LAYOUT,
  k3sAddonName,
  k3sUnitOf,
  manifestPath,
  MANIFESTS_DIR,
  STATIC_CHARTS_DIR,
} from '@drover/protocol'
import { namedSecretValues, pickRevisions, substituteSecrets } from '@drover/protocol/secrets'
import { renderSecretManifest } from '../../core/k3s/secret-manifest.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { readManifestFile } from '../../host/read/manifests.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { saveWorkingCopy } from '../kubernetes/charts.ts'
import { coordinatorSources, downloadVerified } from '../shared/download.ts'
import { saveFiles, undoDirOf, undoFiles } from '../shared/rollback-copies.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'

type Context = StepContext<'manifests.set'>
type ManifestFile = Context['params']['files'][number]

/** A manifest's name, and the SHA-256 of the chart that it needs on the server. */
type ManifestChart = { readonly name: string; readonly chart?: string | undefined }

const CHARTS_DIR = absolutePath(STATIC_CHARTS_DIR)

/**
 * k3s serves the charts without a login, and lists their folder unless it has this page. Without the list, a
 * private chart can be fetched only by someone who knows the hash in its name.
 */
const CHARTS_INDEX = joinPath(CHARTS_DIR, 'index.html')

const needsChartsIndex = async (host: HostReader, { files }: Context['params']): Promise<boolean> =>
  !(await host.files.has(CHARTS_INDEX)) &&
  (files.some(({ chart }) => chart !== undefined) ||
    ((await host.files.list(CHARTS_DIR)) ?? []).some((file) => file.startsWith(k3sAddonName(''))))

/** The path of a manifest's chart, or null if it needs none. */
const chartPath = ({ name, chart }: ManifestChart): AbsolutePath | null =>
  chart === undefined ? null : joinPath(CHARTS_DIR, chartFileName(name, chart))

/** Lists the charts left by earlier versions of this manifest. */
const olderCharts = async (host: HostReader, manifest: ManifestChart): Promise<readonly AbsolutePath[]> =>
  ((await host.files.list(CHARTS_DIR)) ?? [])
    .filter((file) => file.startsWith(`${k3sAddonName(manifest.name)}.`))
    .map((file) => joinPath(CHARTS_DIR, file))
    .filter((path) => path !== chartPath(manifest))

const MAX_FILE_BYTES = 16_777_216

const pathOf = ({ name }: ManifestFile): AbsolutePath => absolutePath(manifestPath(name))

const outdatedFiles = async (host: HostReader, { params }: Context): Promise<readonly ManifestFile[]> => {
  const there = await Promise.all(params.files.map(({ name }) => readManifestFile(host, name)))
  return params.files.filter(({ sha256 }, index) => (there[index]?.sha256 ?? null) !== sha256)
}

const withSecrets = ({ params, secrets }: Context, template: string, names: readonly string[]): string =>
  renderSecretManifest(
    { template, secrets: pickRevisions(params.secrets ?? {}, names) },
    substituteSecrets(template, namedSecretValues(secrets), 'yaml'),
  )

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const mismatch = await checkClusterClaim(host, context.params.cluster)
  if (mismatch !== null) return mismatch
  const files = await outdatedFiles(host, context)
  return files.length === 0
    ? { is: 'satisfied', message: 'the manifests are up to date' }
    : { is: 'needed', message: `to be changed: ${files.map(({ name }) => name).join(', ')}` }
}

/** Downloads to another directory first and then writes atomically, so that k3s never sees a partial file. */
const installFile = async (
  host: HostWriter,
  context: Context,
  file: { path: AbsolutePath; sha256: string; secrets?: ManifestFile['secrets'] },
): Promise<void> => {
  const { path, sha256, secrets } = file
  const name = path.slice(path.lastIndexOf('/') + 1)
  const to = joinPath(undoDirOf(context.order), `new-${name}`)
  const wanted = { sha256, releaseName: name, maxBytes: MAX_FILE_BYTES }
  await downloadVerified(host, coordinatorSources(context.settings, sha256), {
    wanted,
    to,
    reportProgress: context.reportProgress,
  })
  const bytes = (await host.files.read(to, MAX_FILE_BYTES)) ?? ''
  const content = secrets === undefined ? bytes : withSecrets(context, Buffer.from(bytes).toString(), secrets)
  await host.files.write(path, content, 0o600)
  await host.files.remove(to)
}

/**
 * Installs a manifest's chart and removes older ones. This must happen before the manifest is written: k3s
 * then requests the chart, and a resumed step skips manifests that are already in place.
 */
const setChart = async (host: HostWriter, context: Context, file: ManifestFile): Promise<void> => {
  const path = chartPath(file)
  if (path !== null && file.chart !== undefined)
    await installFile(host, context, { path, sha256: file.chart })
  for (const older of await olderCharts(host, file)) await host.files.remove(older)
}

const note: StepModule<'manifests.set'>['note'] = async (host, { order, params: { files } }) => {
  const older = await Promise.all(files.map((file) => olderCharts(host, file)))
  const charts = files.flatMap((file) => chartPath(file) ?? [])
  return saveFiles(host, order, [...files.map(pathOf), ...charts, ...older.flat(), CHARTS_INDEX])
}

/**
 * Deletes a manifest's Addon object, which k3s would otherwise keep, unless k3s isn't running. This must
 * happen before the file is removed, because a retry only handles manifests whose file still exists.
 */
const deleteAddonRecord = async (host: HostWriter, { name }: ManifestFile): Promise<void> => {
  if ((await host.units.state(k3sUnitOf('server'))).active !== 'active') return
  const what = ['addons.k3s.cattle.io', k3sAddonName(name), '-n', 'kube-system', '--ignore-not-found']
  const ran = await host.kube.kubectl(['delete', ...what])
  if (ran.code !== 0)
    throw new DroverError(
      'step.tool',
      `k3s keeps its record of manifest ${name}: ${ran.stderr.trim().slice(0, 300)}`,
    )
}

const apply = async (host: HostWriter, context: Context): Promise<{ changed: string[] }> => {
  const files = await outdatedFiles(host, context)
  // Create the directories as k3s would. A server that has never run doesn't have them.
  for (const folder of [`${K3S_LAYOUT.data}/server`, MANIFESTS_DIR])
    if (!(await host.files.has(absolutePath(folder))))
      await host.files.makeFolder(absolutePath(folder), 0o700)
  if (await needsChartsIndex(host, context.params)) await host.files.write(CHARTS_INDEX, '', 0o600)
  for (const file of files) {
    const { sha256, secrets } = file
    await saveWorkingCopy(host, file)
    await setChart(host, context, file)
    if (sha256 !== null) await installFile(host, context, { path: pathOf(file), sha256, secrets })
    else {
      await deleteAddonRecord(host, file)
      await host.files.remove(pathOf(file))
    }
  }
  return { changed: files.map(({ name }) => name) }
}

/** Syncs Drover's manifests on a server. k3s polls for changes every 15 s. */
export const manifestsSetStep: StepModule<'manifests.set'> = {
  check,
  note,
  apply,
  verify: async (host, context, receipt) => {
    const [file] = await outdatedFiles(host, context)
    if (file !== undefined)
      throw new DroverError('step.tool', `manifest ${file.name} isn't what Drover wrote`)
    return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
  },
  undo: undoFiles,
}
