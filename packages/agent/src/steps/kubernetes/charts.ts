import { EMPTY_MANIFEST, k3sAddonName, manifestPath, STATIC_CHARTS_DIR, textDigest } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { isChartManifest, readManifestStatus } from '../../host/read/addons/manifest-status.ts'
import {
  readWorkingCopyState,
  rollbackNotePath,
  workingCopyFolder,
  workingManifestPath,
} from '../../host/read/addons/working-copy.ts'
import { type ManifestFile, readManifestFiles } from '../../host/read/manifests.ts'
import { readHelmChart, releaseOf, revisionsPath } from '../../host/read/addons/helm.ts'
import { helmChartNameOf } from '../../host/read/addons/removal.ts'
import { changeObject } from './admin-api.ts'
import { nullIfUnavailable } from '../../host/read/kube-objects.ts'

const copyCharts = async (
  host: HostWriter,
  name: string,
  [from, to]: readonly [AbsolutePath, AbsolutePath],
): Promise<void> => {
  for (const file of (await host.files.list(from)) ?? [])
    if (file.startsWith(`${k3sAddonName(name)}.`))
      await host.files.copy(joinPath(from, file), joinPath(to, file))
}

/**
 * A manifest that k3s no longer shows as applied counts as working, because another server may have received
 * the change first. That server has already checked whether the manifest worked, and a rollback needs a copy
 * on every server.
 */
const isWorking = async (host: HostReader, file: ManifestFile): Promise<boolean> => {
  const status = await readManifestStatus(createClusterApi(host), file).catch(nullIfUnavailable)
  return status !== null && (!status.applied || status.why === null)
}

/**
 * Saves a rollback copy of an add-on's manifest and chart if they work. Call this before replacing the
 * manifest. `sha256` is the hash of the new manifest.
 */
export const saveWorkingCopy = async (
  host: HostWriter,
  { name, sha256 }: { readonly name: string; readonly sha256: string | null },
): Promise<void> => {
  const folder = workingCopyFolder(name)
  const isLeaving = sha256 === null || sha256 === textDigest(EMPTY_MANIFEST)
  if (!isLeaving && (await readWorkingCopyState(host, name)) === 'in-use')
    return host.files.remove(rollbackNotePath(name))
  if (await host.files.has(folder)) await host.files.removeTree(folder)
  const file = (await readManifestFiles(host)).find((one) => one.name === name)
  if (isLeaving || file === undefined || !isChartManifest(file) || !(await isWorking(host, file))) return
  await host.files.makeFolder(folder, 0o700)
  await copyCharts(host, name, [absolutePath(STATIC_CHARTS_DIR), folder])
  await host.files.copy(absolutePath(manifestPath(name)), workingManifestPath(name))
}

const MAX_MANIFEST_BYTES = 16_777_216

/**
 * Restores an add-on's working copy, and records why. The manifest is last, because it completes the
 * rollback.
 */
export const restoreWorkingCopy = async (
  host: HostWriter,
  { name, sha256, why }: { readonly name: string; readonly sha256: string; readonly why: string },
): Promise<void> => {
  const manifest = await host.files.read(workingManifestPath(name), MAX_MANIFEST_BYTES)
  if (manifest === null) return
  await copyCharts(host, name, [workingCopyFolder(name), absolutePath(STATIC_CHARTS_DIR)])
  await host.files.write(rollbackNotePath(name), JSON.stringify({ sha256, said: why }), 0o600)
  await host.files.write(absolutePath(manifestPath(name)), manifest, 0o600)
}

/**
 * Deletes Helm's records of an add-on's failed and interrupted revisions, because k3s's job refuses to
 * continue from one. Helm then takes over the objects that they created.
 */
export const forgetFailedRevisions = async (host: HostWriter, addon: string): Promise<void> => {
  const chart = await readHelmChart(createClusterApi(host), helmChartNameOf(addon))
  if (chart === null) return
  await changeObject(host, {
    method: 'DELETE',
    path: revisionsPath(releaseOf(chart), 'status notin (deployed,superseded)'),
  })
}
