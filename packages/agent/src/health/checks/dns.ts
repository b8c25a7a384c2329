import { parseCidr } from '@drover/protocol'
import { parseProcRoute } from '../../core/parse/linux/proc-route.ts'
import { absolutePath } from '../../host/path.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, notApplicable, PASSED } from '../check.ts'
import { AGENT_FOLDER } from '../kube-api.ts'
import { EndpointSliceListSchema, EndpointsSchema, ObjectListSchema } from '../kube-objects.ts'
import { isComponentEnabled } from './components.ts'
import { readPodNetworks } from './flannel.ts'

/** k3s writes the cluster's DNS address and domain here, also on an agent, which has no such options. */
const KUBELET_CONFIG = absolutePath(`${AGENT_FOLDER}/etc/kubelet.conf.d/00-k3s-defaults.conf`)

const SLICES_PATH =
  '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dkube-dns'
const POLICIES_PATH = '/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies?limit=1'

/** CoreDNS has one replica, which needs this long to start again on another Node. */
const RESTART_MS = 30_000

type Query = { readonly server: string; readonly name: string }

const readQuery = async ({ host }: K3sContext): Promise<Query | null> => {
  const text = (await host.files.text(KUBELET_CONFIG)) ?? ''
  const server = /^clusterDNS:\n *- ["']?([\da-fA-F:.]+)/m.exec(text)?.[1]
  const domain = /^clusterDomain: ["']?([\w.-]+)/m.exec(text)?.[1] ?? 'cluster.local'
  return server === undefined ? null : { server, name: `kubernetes.default.svc.${domain}` }
}

const readFromSlices = async ({ api }: K3sContext): Promise<readonly string[] | null> => {
  const slices = (await api.get(SLICES_PATH, EndpointSliceListSchema))?.items ?? []
  if (slices.length === 0) return null
  return slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ addresses, conditions }) => (conditions.ready ? addresses : []))
}

const readFromEndpoints = async ({ api }: K3sContext): Promise<readonly string[] | null> =>
  (await api.get('/api/v1/namespaces/kube-system/endpoints/kube-dns', EndpointsSchema))?.subsets.flatMap(
    ({ addresses }) => addresses.map(({ ip }) => ip),
  ) ?? null

/**
 * Returns the addresses of up to three ready DNS pods, or null if there is no kube-dns Service. In older k3s
 * releases an agent may read only the deprecated Endpoints.
 */
const readDnsPods = async (context: K3sContext): Promise<readonly string[] | null> =>
  (await readFromSlices(context).catch(() => readFromEndpoints(context)))?.slice(0, 3) ?? null

const notAnswering = ({ server }: Query, evidence: string): CheckResult =>
  failed('DNSNotAnswering', { subject: server, evidence, graceMs: RESTART_MS })

/** The kernel looks for a route before kube-proxy's rules rewrite a Service's address. */
const lacksRoute = async ({ host }: K3sContext, { server }: Query): Promise<boolean> => {
  const address = parseCidr(`${server}/32`)
  if (address?.family !== 4) return false
  const routes = parseProcRoute((await host.files.text(absolutePath('/proc/net/route'))) ?? '')
  return !routes.some(({ base, mask }) => (address.base & BigInt(mask)) === BigInt(base))
}

const explainServiceAddress = async (context: K3sContext, query: Query): Promise<CheckResult> => {
  // The pod may have become ready only after the first query.
  if ((await context.probes.resolve(query.server, query.name)) === 'resolved') return PASSED
  const evidence = `CoreDNS answers at its pod's address, but not at ${query.server}`
  // Another CNI may replace kube-proxy, and then a restart of k3s doesn't help.
  if ((await readPodNetworks(context.host)) === null) return notAnswering(query, evidence)
  const reason = (await lacksRoute(context, query)) ? 'ServiceRouteMissing' : 'ServiceRulesMissing'
  return failed(reason, { subject: query.server, evidence, graceMs: 15_000 })
}

/** Asks the pods directly, to tell a broken Service address from a CoreDNS that doesn't answer. */
const explainNoAnswer = async (
  context: K3sContext,
  query: Query,
  hasAnswered: boolean,
): Promise<CheckResult> => {
  const pods = (await readDnsPods(context)) ?? []
  if (pods.length === 0) return notAnswering(query, 'the Service kube-dns has no ready pod')
  const outcomes = await Promise.all(pods.map((pod) => context.probes.resolve(pod, query.name)))
  const unanswered = pods.find((_, index) => outcomes[index] === 'noAnswer')
  if (unanswered === undefined) return explainServiceAddress(context, query)
  const evidence = `the ready pod at ${unanswered} doesn't answer either`
  const policies = await context.api.get(POLICIES_PATH, ObjectListSchema)
  if (policies === null || policies.items.length === 0) return notAnswering(query, evidence)
  return hasAnswered
    ? failed('DNSBlockedByPolicy', { evidence, graceMs: RESTART_MS })
    : notApplicable('kube-system has network policies, which may keep hosts from querying CoreDNS')
}

/** Returns a result if there is no cluster DNS to query. Only a server knows whether there should be one. */
const checkDeployed = async (context: K3sContext): Promise<CheckResult | null> => {
  const isServer = context.role === 'server'
  if (isServer && !(await isComponentEnabled(context, { option: 'coredns', manifest: 'coredns' })))
    return notApplicable('coredns is disabled')
  if ((await readDnsPods(context)) !== null) return null
  return isServer
    ? failed('DNSServiceMissing', { graceMs: RESTART_MS })
    : notApplicable('the cluster has no kube-dns Service')
}

/** Checks that the cluster DNS resolves the Kubernetes API's name. While it does, the API isn't needed. */
export const createDnsCheck = (): K3sCheck => {
  let [isWorking, hasAnswered] = [false, false]
  return async (context) => {
    const query = await readQuery(context)
    if (query === null) return notApplicable("the kubelet's config names no cluster DNS")
    const absent = isWorking ? null : await checkDeployed(context)
    if (absent !== null) return absent
    const outcome = await context.probes.resolve(query.server, query.name)
    isWorking = outcome === 'resolved'
    hasAnswered ||= outcome !== 'noAnswer'
    if (outcome === 'noAnswer') return explainNoAnswer(context, query, hasAnswered)
    return isWorking ? PASSED : failed('DNSLookupFailing', { subject: query.name, graceMs: 15_000 })
  }
}
