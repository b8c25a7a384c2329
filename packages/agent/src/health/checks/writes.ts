import { createChangeWatch } from '../change-watch.ts'
import { failed, type K3sCheck, PASSED, PENDING } from '../check.ts'
import { LeaseListSchema, LeaseSchema } from '../kube-objects.ts'

const NAMESPACES = '/apis/coordination.k8s.io/v1/namespaces'
const NODE_LEASES = `${NAMESPACES}/kube-node-lease/leases`
const API_SERVER_LEASES = `${NAMESPACES}/kube-system/leases?labelSelector=apiserver.kubernetes.io%2Fidentity`

/** Kubelets and API servers renew their Leases every 10 s. */
const STALLED_MS = 25_000

/** This host's kubelet writes the time with this host's clock, which spares waiting for a second renewal. */
const isRecent = (ownRenewTime = ''): boolean => Math.abs(Date.now() - Date.parse(ownRenewTime)) < STALLED_MS

/**
 * Checks that the API accepts writes, by watching a few Nodes' Leases advance. While this host's kubelet is
 * down it watches the API servers' own Leases, so that this isn't mistaken for a read-only datastore.
 */
export const createWritesCheck = (): K3sCheck => {
  const watch = createChangeWatch()
  return async (context) => {
    const { api, host, nodeName } = context
    const own = await api.get(`${NODE_LEASES}/${nodeName ?? '-'}`, LeaseSchema)
    const isRenewing = own !== null && (await host.kube.isKubeletHealthy())
    const path = isRenewing ? `${NODE_LEASES}?limit=5` : API_SERVER_LEASES
    const others = (await api.get(path, LeaseListSchema))?.items ?? []
    const { unchangedMs, hasChanged } = watch(JSON.stringify([own, others]), context)
    if (unchangedMs >= STALLED_MS)
      return failed('WritesStalled', { evidence: 'no Lease has been renewed for more than 25 s' })
    return hasChanged || isRecent(own?.spec.renewTime) ? PASSED : PENDING
  }
}
