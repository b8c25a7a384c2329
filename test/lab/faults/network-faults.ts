import { ON_AGENT, ON_SERVER, type Fault, type FaultAction } from './fault.ts'

const CNI_CONFIG = '$data/agent/etc/cni/net.d/10-flannel.conflist'

/** Only a host that has run a pod has the bridge, and the pods may be on either. */
const onPodBridges =
  (state: 'up' | 'down'): FaultAction =>
  (_host, { lab }) =>
    Promise.all(
      [ON_SERVER, ON_AGENT].map(({ host }) =>
        lab.host(host).must(`[ ! -e /sys/class/net/cni0 ] || ip link set cni0 ${state}`),
      ),
    )

/** Faults in a host's network namespace. */
export const NETWORK_FAULTS: readonly Fault[] = [
  {
    name: 'vxlan-blocked',
    ...ON_AGENT,
    inject: 'iptables -I INPUT -p udp --dport 8472 -j DROP',
    cause: /8472/,
    reasons: ['PodNetworkBlocked'],
    manual: 'iptables -D INPUT -p udp --dport 8472 -j DROP',
    needsRealK3s: true,
  },
  {
    name: 'ip-forwarding-off',
    ...ON_AGENT,
    inject: 'echo 0 >/proc/sys/net/ipv4/ip_forward',
    cause: /forward/,
    reasons: ['IPForwardingDisabled'],
    undo: 'echo 1 >/proc/sys/net/ipv4/ip_forward',
  },
  {
    name: 'bridge-netfilter-off',
    ...ON_SERVER,
    inject: 'echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables',
    cause: /bridge/,
    reasons: ['BridgeNetfilterDisabled'],
    undo: 'echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables',
    needsRealK3s: true,
  },
  {
    name: 'flannel-interface-down',
    ...ON_AGENT,
    inject: 'ip link set flannel.1 down',
    cause: /flannel/i,
    reasons: ['FlannelInterfaceMissing'],
    undo: 'ip link set flannel.1 up',
  },
  {
    name: 'pod-routes-deleted',
    ...ON_AGENT,
    inject: 'ip route flush dev flannel.1',
    cause: /route/,
    reasons: ['FlannelInterfaceMissing'],
    needsRealK3s: true,
  },
  {
    name: 'service-rules-flushed',
    ...ON_AGENT,
    inject: 'iptables -t nat -F',
    cause: /Service.*rules/,
    reasons: ['ServiceRulesMissing'],
    needsRealK3s: true,
  },
  {
    name: 'cni-config-deleted',
    ...ON_AGENT,
    inject: `rm ${CNI_CONFIG}`,
    cause: /CNI|network plugin/i,
    reasons: ['NodeNotReady', 'NetworkPluginNotReady'],
    manual: 'restart',
    needsRealK3s: true,
  },
  {
    name: 'cni-plugin-deleted',
    ...ON_AGENT,
    inject: 'rm $data/data/cni/bridge',
    cause: /CNI plugins.*bridge/,
    reasons: ['CNIPluginMissing'],
    manual: 'ln -s ../current/bin/cni $data/data/cni/bridge',
    needsRealK3s: true,
  },
  {
    name: 'pod-bridge-down',
    ...ON_SERVER,
    inject: onPodBridges('down'),
    cause: /cni0/,
    reasons: ['PodBridgeDown'],
    manual: onPodBridges('up'),
    needsRealK3s: true,
  },
  {
    name: 'api-port-blocked',
    ...ON_AGENT,
    inject: 'iptables -I OUTPUT -o eth0 -p tcp --dport 6443 -j DROP',
    cause: /6443|reach.*(?:API|server)/,
    reasons: ['ServersUnreachable'],
    manual: 'iptables -D OUTPUT -o eth0 -p tcp --dport 6443 -j DROP',
  },
]
