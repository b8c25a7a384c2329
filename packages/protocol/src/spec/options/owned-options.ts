// The settings that a spec can't hold: identity, membership, tokens and the datastore, and a few settings
// that would prevent Drover from managing the cluster.
import { API_PORT } from '../../base/api-port.ts'
import type { ConfigValue } from '../../k3s/config.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { itemsOf, optionNameOf, parseSetting } from './option-names.ts'

type Reasons = ReadonlyMap<string, string>

const reasons = (...groups: readonly (readonly [names: string, reason: string])[]): Reasons =>
  new Map(groups.flatMap(([names, reason]) => names.split(' ').map((name) => [name, reason] as const)))

const ownedReason = (advice: string): string => `Drover sets this itself: ${advice}`
const unsupportedReason = (why: string): string => `isn't supported, because ${why}: remove it`

const TOKENS = ownedReason('it creates the tokens and encrypts them for the hosts, so remove it')
const MEMBERSHIP = ownedReason('it manages the members of etcd, so remove it')
const DATASTORE = ownedReason('use datastore, which is sqlite or etcd')
const NODE_NAME = ownedReason('a Node is named after its host, or by nodes.NAME.nodeName')
const ADDRESS = ownedReason('use network.node, or nodes.NAME.address')
const PODS = ownedReason('use network.pods')
const SERVICES = ownedReason('use network.services')
const IDENTITY = ownedReason(
  'k3s issues the certificates by which its components know each other, so remove it',
)
const FIXED_PORT = unsupportedReason('Drover and all hosts reach the API on port 6443')

const OPTIONS = reasons(
  ['token token-file agent-token agent-token-file', TOKENS],
  ['server', ownedReason('agents and additional servers join through the first server')],
  ['cluster-init', ownedReason('use datastore: etcd')],
  [
    'cluster-reset cluster-reset-restore-path',
    ownedReason('to restore a snapshot, use drover restore CLUSTER --latest'),
  ],
  [
    'disable-etcd disable-apiserver',
    unsupportedReason('Drover needs the API and the datastore on every server'),
  ],
  ['datastore-endpoint datastore-cafile datastore-certfile datastore-keyfile kine-tls', DATASTORE],
  ['node-name with-node-id', NODE_NAME],
  ['node-ip', ADDRESS],
  ['flannel-iface', ownedReason('use network.node, or nodes.NAME.interface')],
  ['cluster-cidr', PODS],
  ['service-cidr', SERVICES],
  ['tls-san', ownedReason('use tlsSans')],
  ['node-label', ownedReason('use servers.labels, agents.labels or nodes.NAME.labels')],
  ['node-taint', ownedReason('use servers.taints, agents.taints or nodes.NAME.taints')],
  ['https-listen-port supervisor-port', FIXED_PORT],
  ['config', unsupportedReason(`Drover writes the settings into ${K3S_LAYOUT.dropIns}`)],
  ['rootless', unsupportedReason('Drover runs k3s as a system service')],
  [
    'disable-agent',
    "isn't supported, because Drover checks each server through its Node: to keep pods off servers, use servers.taints",
  ],
  [
    'vpn-auth vpn-auth-file',
    "isn't supported, because it changes the node's address: run Tailscale on the hosts, and set network.node to tailscale0",
  ],
)

const ARGS: ReadonlyMap<string, Reasons> = new Map([
  [
    'etcd-arg',
    reasons(
      ['name initial-cluster initial-cluster-state initial-cluster-token force-new-cluster', MEMBERSHIP],
      ['initial-advertise-peer-urls listen-peer-urls strict-reconfig-check max-learners', MEMBERSHIP],
      ['advertise-client-urls listen-client-urls listen-client-http-urls enable-grpc-gateway', MEMBERSHIP],
      ['discovery discovery-config discovery-proxy discovery-srv discovery-srv-name config-file', MEMBERSHIP],
      ['client-transport-security peer-transport-security', IDENTITY],
      [
        'data-dir wal-dir',
        ownedReason("etcd's data stays in k3s's data folder, which the option data-dir moves"),
      ],
    ),
  ],
  [
    'kube-apiserver-arg',
    reasons(
      ['etcd-servers etcd-servers-overrides etcd-prefix storage-backend', DATASTORE],
      ['etcd-cafile etcd-certfile etcd-keyfile', DATASTORE],
      ['token-auth-file', ownedReason('for access to the cluster, use OIDC or drover kubeconfig CLUSTER')],
      ['client-ca-file', IDENTITY],
      ['advertise-address', ADDRESS],
      ['service-cluster-ip-range', SERVICES],
      ['secure-port', FIXED_PORT],
    ),
  ],
  [
    'kube-controller-manager-arg',
    reasons(['kubeconfig master', IDENTITY], ['cluster-cidr', PODS], ['service-cluster-ip-range', SERVICES]),
  ],
  ['kube-cloud-controller-manager-arg', reasons(['kubeconfig master', IDENTITY], ['cluster-cidr', PODS])],
  ['kube-scheduler-arg', reasons(['kubeconfig master', IDENTITY])],
  [
    'kubelet-arg',
    reasons(['hostname-override', NODE_NAME], ['kubeconfig bootstrap-kubeconfig register-node', IDENTITY]),
  ],
  ['kube-proxy-arg', reasons(['hostname-override', NODE_NAME], ['kubeconfig master', IDENTITY])],
])

/** Values of owned options that only repeat k3s's default. */
const DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['https-listen-port', String(API_PORT)],
  ['supervisor-port', String(API_PORT)],
])

const LOCAL_METRICS_URL = /(?:^|,)http:\/\/(?:127\.0\.0\.1|localhost|0\.0\.0\.0|\[::1?\]):2381\/?(?:,|$)/

const ownedArgReason = (option: string, item: string): string | undefined => {
  const { flag, value } = parseSetting(option, item)
  if (option === 'etcd-arg' && flag === 'listen-metrics-urls' && !LOCAL_METRICS_URL.test(value))
    return "listen-metrics-urls must include http://127.0.0.1:2381, where Drover reads etcd's health"
  // Check every comma- or space-separated part, in case the item is split before it reaches the component.
  const flags = item.split(/[,\s]+/).map((part) => parseSetting(option, part).flag ?? '')
  const name = flags.find((one) => ARGS.get(option)?.has(one) === true)
  return name === undefined ? undefined : `${name}: ${String(ARGS.get(option)?.get(name))}`
}

/** The options that a spec can't hold. */
export const OWNED_OPTION_NAMES: readonly string[] = [...OPTIONS.keys()]

/**
 * Returns why a spec can't hold a setting, or undefined if it can. The name may be in any spelling. For a
 * list of component arguments, returns the reason for the first forbidden argument.
 */
export const ownedOptionReason = (name: string, value: ConfigValue): string | undefined => {
  const option = optionNameOf(name)
  if (DEFAULTS.get(option) === String(value)) return undefined
  return (
    OPTIONS.get(option) ??
    itemsOf(value)
      .map((item) => ownedArgReason(option, item))
      .find((reason) => reason !== undefined)
  )
}
