import type { ApiClient } from './api-client.ts'
import { until } from './until.ts'

const KINDS = {
  Addon: ['k3s.cattle.io', 'v1', 'Namespaced'],
  ETCDSnapshotFile: ['k3s.cattle.io', 'v1', 'Cluster'],
  HelmChart: ['helm.cattle.io', 'v1', 'Namespaced'],
  HelmChartConfig: ['helm.cattle.io', 'v1', 'Namespaced'],
  Node: ['longhorn.io', 'v1beta2', 'Namespaced'],
  Replica: ['longhorn.io', 'v1beta2', 'Namespaced'],
  Volume: ['longhorn.io', 'v1beta2', 'Namespaced'],
} as const

const ANY_FIELDS = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }

/** Defines kinds of k3s and Longhorn, without their schemas, webhooks and controllers. */
export const defineCustomResources = async (
  api: Pick<ApiClient, 'change' | 'get'>,
  kinds: readonly (keyof typeof KINDS)[],
): Promise<void> => {
  for (const kind of kinds) {
    const [group, version, scope] = KINDS[kind]
    const plural = `${kind.toLowerCase()}s`
    const versions = [{ name: version, served: true, storage: true, schema: ANY_FIELDS }]
    await api.change('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope, names: { kind, plural }, versions },
    })
    await until(`${plural}.${group} is served`, async () => {
      const found = await api.get<{ resources: { name: string }[] }>(`/apis/${group}/${version}`)
      return found?.resources.some(({ name }) => name === plural)
    })
  }
}
