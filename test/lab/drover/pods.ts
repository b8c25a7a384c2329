import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { CommandRunner } from './port-probes.ts'

/** A test pod that is reachable through host ports. Commands can run in its network namespace. */
export type TestPod = CommandRunner & { readonly ip: string }

/** The port that the test pod listens on. */
export const POD_PORT = 8080

/** Options for a test pod. `server` runs kubectl when k3s is real, and `index` selects the host's pod subnet. */
export type TestPodSpec = {
  readonly on: Host
  /** The name of that host's Node, if it is another. */
  readonly node?: string
  readonly server: Host
  readonly isReal: boolean
  readonly index: number
  readonly hostPorts: readonly number[]
}

/**
 * Starts a pod with host ports. With real k3s, the CNI portmap plugin forwards the ports. The fake k3s runs
 * no pods, so there the pod is imitated with a network namespace on cni0, the plugin's iptables chains and
 * flannel's masquerading.
 */
export const startTestPod = async (spec: TestPodSpec): Promise<TestPod> =>
  enterPodNetwork(spec.on, spec.isReal ? await startPod(spec) : await imitatePod(spec))

/** Finds the network namespace of the pod that has this address, to run the host's programs in it. */
export const enterPodNetwork = async (on: Host, ip: string): Promise<TestPod> => {
  const found = await on.must(
    `for ns in $(ip netns list | cut -d' ' -f1); do ip -n "$ns" addr | grep -q ' ${ip}/' && echo "$ns"; done; true`,
  )
  return { ip, exec: (argv, options) => on.exec(['ip', 'netns', 'exec', found.trim(), ...argv], options) }
}

const LISTEN = `require("node:net").createServer((socket) => socket.on("error", () => {}).end("hello")).listen(${String(POD_PORT)}, "0.0.0.0")`

const imitatePod = async ({ on, index, hostPorts }: TestPodSpec): Promise<string> => {
  const net = `10.42.${String(index)}`
  const ip = `${net}.5`
  const dnat = hostPorts.map(
    (port) =>
      `iptables -t nat -A CNI-HOSTPORT-DNAT -p tcp --dport ${String(port)} -j DNAT --to-destination ${ip}:${String(POD_PORT)}`,
  )
  await on.must(`
    echo 1 >/proc/sys/net/ipv4/ip_forward
    ip netns add pod; ip link show cni0 >/dev/null 2>&1 || ip link add cni0 type bridge; ip addr replace ${net}.1/24 dev cni0; ip link set cni0 up
    ip link add vpod type veth peer name eth0 netns pod; ip link set vpod master cni0 up; ip link set vpod type bridge_slave hairpin on
    ip -n pod link set lo up; ip -n pod link set eth0 up; ip -n pod addr add ${ip}/24 dev eth0; ip -n pod route add default via ${net}.1
    iptables -t nat -N CNI-HOSTPORT-DNAT
    for chain in PREROUTING OUTPUT; do iptables -t nat -A $chain -m addrtype --dst-type LOCAL -j CNI-HOSTPORT-DNAT; done
    ${dnat.join('\n    ')}
    iptables -t nat -A POSTROUTING -s ${ip} -d ${ip} -j MASQUERADE
    iptables -t nat -A POSTROUTING -s 10.42.0.0/16 ! -d 10.42.0.0/16 -j MASQUERADE
    systemd-run --quiet --unit=pod-listener --collect ip netns exec pod /usr/lib/drover-lab/node -e '${LISTEN}'
    until ip netns exec pod ss -tlnH 'sport = :${String(POD_PORT)}' | grep -q .; do sleep 0.05; done`)
  return ip
}

const manifest = ({ on, node = on.name, hostPorts }: TestPodSpec): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `web-${on.name}`, labels: { app: 'web' } },
    spec: {
      nodeName: node,
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: 'web',
          image: 'docker.io/library/busybox:lab',
          imagePullPolicy: 'IfNotPresent',
          command: ['httpd', '-f', '-p', String(POD_PORT), '-h', '/'],
          // Each entry maps only one host port, so the container port is repeated for each.
          ports: hostPorts.map((hostPort) => ({
            containerPort: POD_PORT,
            hostPort,
            name: `p${String(hostPort)}`,
          })),
        },
      ],
    },
  })

/** Runs kubectl on a server that has a real k3s. */
export const kubectl = async (server: Host, args: readonly string[], stdin?: string): Promise<string> => {
  const { code, stdout, stderr } = await server.exec(
    ['/usr/local/bin/k3s', 'kubectl', ...args],
    stdin === undefined ? {} : { stdin },
  )
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`)
  return stdout
}

const startPod = async (spec: TestPodSpec): Promise<string> => {
  const { on, server } = spec
  await until('the default service account', async () =>
    (await server.exec(['/usr/local/bin/k3s', 'kubectl', 'get', 'serviceaccount', 'default'])).code === 0
      ? true
      : null,
  )
  await kubectl(server, ['apply', '-f', '-'], manifest(spec))
  return until(`the pod on ${on.name}`, async () => {
    const [phase, address = ''] = (
      await kubectl(server, [
        'get',
        'pod',
        `web-${on.name}`,
        '-o',
        'jsonpath={.status.phase} {.status.podIP}',
      ])
    ).split(' ')
    return phase === 'Running' ? address : null
  })
}
