import { DroverError, K3S_LAYOUT, type StepParams } from '@drover/protocol'
import { parseK3sConfigFile } from '../../core/k3s/settings/config-file.ts'
import type { HostWriter } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { absolutePath } from '../../host/path.ts'

/** k3s deletes this file, and both HelmCharts in it, when it starts with Traefik disabled. */
const MANIFEST = absolutePath(`${K3S_LAYOUT.data}/server/manifests/traefik.yaml`)
const CRD_CHART = '/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts/traefik-crd'
const JOB_BINDING = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/helm-kube-system-traefik-crd'
const UNMANAGED_ANNOTATION = 'helmcharts.helm.cattle.io/unmanaged'

const wasDisabled = async (host: HostWriter): Promise<boolean> =>
  parseK3sConfigFile((await host.files.text(absolutePath(K3S_LAYOUT.dropIn))) ?? '').some(
    ({ key, values }) => key === 'disable' && values?.includes('traefik') === true,
  )

/**
 * Marks the chart as unmanaged, so that k3s's Helm controller ignores it. The controller then no longer
 * removes the chart's finalizer or its job's ClusterRoleBinding, so both are removed here.
 */
const detachChart = async ({ kube }: HostWriter): Promise<void> => {
  const metadata = { annotations: { [UNMANAGED_ANNOTATION]: 'true' }, finalizers: null }
  const response = await kube.change({ method: 'PATCH', path: CRD_CHART, body: { metadata } })
  if (response?.status !== 200 && response?.status !== 404)
    throw new DroverError(
      'k3s.traefik-crds',
      `the Kubernetes API gave ${response === null ? 'no response' : `HTTP ${String(response.status)}`}`,
    )
  await kube.change({ method: 'DELETE', path: JOB_BINDING })
}

/**
 * Runs before a server's settings are written. Disabling k3s's Traefik uninstalls its chart `traefik-crd`,
 * which would delete the CRDs with every IngressRoute and Middleware. So that chart is detached from k3s
 * first, and attached again if the settings change back before k3s has read them.
 */
export const keepTraefikCrds = async (
  host: HostWriter,
  { role, config }: Pick<StepParams<'k3s.config'>, 'role' | 'config'>,
): Promise<void> => {
  const hasChart = (await host.files.has(MANIFEST)) && (await host.files.has(HOST_PATHS.wasActive))
  const isDisabled = [config['disable']].flat().includes('traefik')
  if (role !== 'server' || !hasChart || isDisabled === (await wasDisabled(host))) return
  if (isDisabled) return detachChart(host)
  const metadata = { annotations: { [UNMANAGED_ANNOTATION]: null } }
  await host.kube.change({ method: 'PATCH', path: CRD_CHART, body: { metadata } })
}
