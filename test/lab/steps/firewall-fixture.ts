import { rulesDigest, type Ruleset, toRulesetParams, type StepKind, type StepParams } from '@drover/protocol'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import type { Lab } from '../lab.ts'
import {
  bundleStepRunner,
  executeOrder,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
} from './order-host.ts'

/**
 * A Node.js script that listens on the ports given as arguments and greets each client. It has no single
 * quotes, so it can be quoted in a shell.
 */
const TCP_LISTENER_SCRIPT = `for (const port of process.argv.slice(1)) require("node:net").createServer((socket) => socket.on("error", () => {}).write("hello")).listen(Number(port), "::")`

/** Ports with a listener on the firewalled host itself. */
export const LISTENING_PORTS = [6443, 8080, 10_250] as const
/** A port on the firewalled host that forwards to a pod's port 8080, like a NodePort. */
export const NODE_PORT = 30_080
export const POD_IP = '10.42.0.5'

/**
 * The ruleset for firewall tests: admins reach SSH and the API, nodes reach the API and the kubelet, and
 * everything else is closed.
 */
export const testRulesetFor = (lab: Lab, overrides: Partial<Ruleset> = {}): Ruleset => ({
  guarded: ['eth0'],
  nodes: [lab.host('one').address, lab.host('two').address],
  servers: [lab.host('one').address],
  admins: [`${lab.admin.address}/32`],
  admit: [
    { from: 'admins', proto: 'tcp', ports: [22, 6443] },
    { from: 'nodes', proto: 'tcp', ports: [6443, 10_250] },
  ],
  overlay: ['10.42.0.0/16', '10.43.0.0/16'],
  ...overrides,
})

/**
 * Sets up a fake pod, a NodePort-style DNAT, a route from the outside machine to the pod, and the listeners.
 * The host's part doesn't survive a reboot.
 */
export const startPodAndListeners = async (lab: Lab, on: StepTestHost): Promise<void> => {
  const listen = (unit: string, ports: readonly number[], before = ''): string =>
    `systemd-run --quiet --unit=${unit} --collect ${before} ${LAB_NODE_BINARY} -e '${TCP_LISTENER_SCRIPT}' ${ports.join(' ')}`
  await on.host.must(`
    echo 1 >/proc/sys/net/ipv4/ip_forward
    ip netns add pod; ip link add cni0 type bridge; ip addr add 10.42.0.1/24 dev cni0; ip link set cni0 up
    ip link add vpod type veth peer name eth0 netns pod; ip link set vpod master cni0 up
    ip -n pod link set lo up; ip -n pod link set eth0 up; ip -n pod addr add ${POD_IP}/24 dev eth0; ip -n pod route add default via 10.42.0.1
    nft 'table ip test-nat { chain pre { type nat hook prerouting priority dstnat; tcp dport ${String(NODE_PORT)} dnat to ${POD_IP}:8080; }; }'
    ${listen('listeners', LISTENING_PORTS)}
    ${listen('pod-listener', [8080], 'ip netns exec pod')}
    for port in ${LISTENING_PORTS.join(' ')}; do until ss -tlnH "sport = :$port" | grep -q .; do sleep 0.05; done; done
    until ip netns exec pod ss -tlnH 'sport = :8080' | grep -q .; do sleep 0.05; done`)
  await lab.router.exec(['ip', 'route', 'replace', '10.42.0.0/16', 'via', on.host.address])
}

/** Prepares host `one` for firewall steps and starts its pod and listeners. */
export const prepareFirewallHost = async (lab: Lab): Promise<StepTestHost> => {
  const on = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), await bundleStepRunner())
  await startPodAndListeners(lab, on)
  return on
}

/** Executes one step on a host and returns its last journal record. */
export const runStep = async <K extends StepKind>(
  on: StepTestHost,
  kind: K,
  params: StepParams<K>,
): ReturnType<typeof executeOrder> => executeOrder(on, await writeSignedOrder(on, kind, { params }))

/**
 * Activates a firewall ruleset on trial: it is rolled back after `windowMs` unless it is committed. SSH is
 * the port that must stay reachable.
 */
export const stageRules = (
  on: StepTestHost,
  ruleset: Ruleset,
  windowMs = 60_000,
): ReturnType<typeof executeOrder> =>
  runStep(on, 'firewall.stage', { ...toRulesetParams(ruleset), windowMs, keep: [{ proto: 'tcp', port: 22 }] })

/**
 * Stages a firewall ruleset and commits it at once, skipping the test from outside that normally comes
 * between.
 */
export const stageAndCommitRules = async (on: StepTestHost, ruleset: Ruleset): Promise<void> => {
  for (const end of [
    await stageRules(on, ruleset),
    await runStep(on, 'firewall.commit', { rules: rulesDigest(ruleset) }),
  ]) {
    if (end?.type !== 'DONE') throw new Error(JSON.stringify(end))
  }
}

/** Flushes a host's whole nftables ruleset and returns the milliseconds until Drover's rules are back. */
export const measureFlushRecovery = async ({ host }: StepTestHost): Promise<number> =>
  Number(
    await host.must(
      'nft flush ruleset; a=$(date +%s%N); until nft list chain inet drover edge >/dev/null 2>&1; do :; done; b=$(date +%s%N); echo $(( (b - a) / 1000000 ))',
    ),
  )
