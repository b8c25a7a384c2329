import type { HostWriter } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readHelmChart, releaseOf } from '../../host/read/addons/helm-job.ts'
import { revisionsPath } from '../../host/read/addons/helm-release.ts'
import { helmChartNameOf } from '../../host/read/addons/removal.ts'
import { changeObject } from '../kubeconfig/admin-api.ts'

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
