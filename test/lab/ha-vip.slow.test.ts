import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, loadExampleSpec, planSpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { udpSourcesReaching, reachablePortsFrom, httpStatusAt } from './drover/port-probes.ts'
import { waitForVipHolder, vipHoldersOf, vipPackagesFor, VIP_PROVIDER } from './drover/vip.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const ADDRESS = '10.0.0.225'
const PORTS = [22, 80, 443, 2112, 2379, 2380, 2381, 6443, 10_250]
const SERVERS = ['polynode-1', 'polynode-2', 'polynode-3']
/** The example's add-ons but Longhorn, whose iSCSI doesn't work in containers. */
const ADDONS = ['metallb', 'traefik', 'cert-manager', 'monitoring']
const HAS_INGRESS = !skipWithoutWorkloads("ha-vip's application", ['metallb', 'traefik'])
const INGRESS = '10.0.0.230'
const LONG_POLL = { limitMs: 420_000, everyMs: 2_000 }

const PCI = '/sys/bus/pci/devices'
const BMC = { slot: '0000:01:03.0', vendor: '0x1002', device: '0x515e', driver: 'radeon' }
const RTX = { slot: '0000:41:00.0', vendor: '0x10de', device: '0x2230', driver: 'nouveau' }

/** Hides a container's PCI devices behind these display adapters. */
const simulateAdapters = (host: Host, adapters: readonly (typeof BMC)[]): Promise<string> =>
  host.must(
    [
      `mount -t tmpfs pci ${PCI}`,
      ...adapters.map(
        ({ slot, vendor, device, driver }) => `mkdir ${PCI}/${slot}; cd ${PCI}/${slot}
          echo 0x030000 >class; echo ${vendor} >vendor; echo ${device} >device; ln -s ../../drivers/${driver} driver`,
      ),
    ].join('\n'),
  )

/** A web server with a replica on each k3s server, behind an Ingress. */
const APPLICATION = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeSelector: { node-role.kubernetes.io/control-plane: "true" }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
      containers:
        - name: web
          image: docker.io/library/busybox:lab
          imagePullPolicy: Never
          command: [sh, -c, 'echo $NODE >/index.html; exec httpd -f -h /']
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules:
    - host: web.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
`

describe.skipIf(skipOrFail())(`three servers behind a virtual IP (${VIP_PROVIDER}), with two agents`, () => {
  let site: Site
  let spec: object
  let firstPlan: string
  const host = (name: string): Host => site.lab.host(name)
  const waitForStatus = (url: string, status: number): Promise<true> =>
    until(`an answer at ${url}`, async () => (await httpStatusAt(site.lab.admin, url)) === status || null)
  const kubectlAtVip = (...args: readonly string[]): Promise<string> =>
    site.kubectl(join(site.adminDir, 'kubeconfig'), ...args)

  /**
   * Waits until twelve requests in a row from outside succeed, and exactly these servers' replicas answer
   * them.
   */
  const waitForReplicas = async (servers: readonly string[]): Promise<void> => {
    if (!HAS_INGRESS) return
    const script = `for n in $(seq 12); do curl -fsS --noproxy '*' -m 3 -H 'Host: web.example' http://${INGRESS}/ 2>&1 || break; done | sort -u`
    const ask = async (): Promise<string> =>
      (await site.lab.stranger.exec(['sh', '-c', script])).stdout.trim()
    await until(
      `the replicas on ${servers.join(', ')}`,
      async () => (await ask()) === servers.join('\n') || null,
      {
        ...LONG_POLL,
        saw: async () => `${await ask()}\n${await kubectlAtVip('get', 'pods', '-A', '-o', 'wide')}`,
      },
    )
  }

  const waitForPlan = (what: string, isExpected: (text: string) => boolean): Promise<string> =>
    until(
      `a plan that ${what}`,
      async () => {
        const { text } = await planSpec(site, spec)
        return isExpected(text) ? text : null
      },
      { limitMs: 180_000, saw: async () => (await planSpec(site, spec)).text },
    )

  beforeAll(async () => {
    const hosts = {
      'polynode-1': 'server',
      'polynode-2': 'server',
      'polynode-3': 'server',
      rtx: null,
      pi: null,
    }
    site = await openSite({ name: 'ha-vip', hosts, installed: vipPackagesFor(VIP_PROVIDER) })
    await simulateAdapters(host('rtx'), [BMC, RTX])
    await simulateAdapters(host('pi'), [BMC])
    await Promise.all(['rtx', 'pi'].map((name) => site.join(host(name)).then(() => site.inventory(name))))
    spec = { ...(await loadExampleSpec(site, 'ha-vip', ADDONS)), vip: { address: ADDRESS, by: VIP_PROVIDER } }
    firstPlan = (await applySpec(site, spec)).replaceAll(/\s+/g, ' ')
    writeFileSync(join(site.adminDir, 'kubeconfig'), await site.must(['kubeconfig', 'homelab']), {
      mode: 0o600,
    })
  }, 1_200_000)
  afterAll(() => site.close())

  test('agents join through the virtual IP and get their labels, while servers join directly', async () => {
    const joins = await Promise.all(
      site.lab.hosts().map((one) => one.must(`grep ^server: ${K3S_LAYOUT.dropIn}`)),
    )
    expect(joins.map((line) => line.includes(ADDRESS))).toEqual([false, false, false, true, true])
    expect(await host('polynode-1').must('k3s kubectl get nodes -l edge=true -o name')).toMatch(
      /^nodes?\/pi\s*$/,
    )
  })

  test('only the host with a GPU gets its label, and the plan says what it lacks', async () => {
    expect(await kubectlAtVip('get', 'nodes', '-l', 'gpu=nvidia', '-o', 'name')).toMatch(/^nodes?\/rtx\s*$/)
    expect(firstPlan).not.toMatch(/GPU of pi|pi has an?/)
    expect(firstPlan).toContain('the NVIDIA GPU of rtx needs the kernel driver nvidia, but has nouveau')
    expect(firstPlan).toContain('rtx has an NVIDIA GPU, but no nvidia-container-runtime')
    expect(firstPlan).toContain('no device plugin offers the NVIDIA GPU of rtx')
  })

  test("later plans follow the GPU's driver, runtime and device plugin as they are installed", async () => {
    await host('rtx').must(`ln -sfn ../../drivers/nvidia ${PCI}/${RTX.slot}/driver
      install /bin/true /usr/bin/nvidia-container-runtime`)
    const text = await waitForPlan(
      'has the driver',
      (one) => !/nouveau|no nvidia-container-runtime/.test(one),
    )
    expect(text).toContain('no device plugin')
    // The stand-in has no containerd.
    expect(text.includes('run this on rtx: sudo systemctl restart k3s-agent')).toBe(site.k3s.isReal)
    await host('rtx').must(
      'systemctl restart k3s-agent; install -D /dev/null /var/lib/kubelet/plugins_registry/gpu.nvidia.com-reg.sock',
      { timeoutMs: 300_000 },
    )
    await waitForPlan(
      'lacks nothing',
      (one) => one.includes('homelab') && !/device plugin|nvidia-container/.test(one),
    )
  })

  test('servers, agents, admins and outsiders each reach only the ports that the firewall allows them', async () => {
    const { admin, stranger } = site.lab
    const server = await waitForVipHolder(site, ADDRESS)
    const peer = host(server.name === 'polynode-1' ? 'polynode-2' : 'polynode-1')
    const agent = host('rtx')
    const at = (address: string): Promise<unknown> =>
      Promise.all([peer, agent, admin, stranger].map((from) => reachablePortsFrom(from, address, PORTS)))
    const ofServer = [
      [80, 443, 2379, 2380, 6443, 10_250],
      [80, 443, 6443, 10_250],
      [22, 80, 443, 6443],
      [80, 443],
    ]
    expect(await at(server.address)).toEqual(ofServer)
    expect(await at(ADDRESS)).toEqual(ofServer)
    expect(await at(host('pi').address)).toEqual([
      [80, 443, 10_250],
      [80, 443, 10_250],
      [22, 80, 443],
      [80, 443],
    ])
    const sources = await udpSourcesReaching(server, 8472, [stranger, admin, agent])
    expect([stranger, admin, agent].map(({ address }) => sources.includes(address))).toEqual([
      false,
      false,
      true,
    ])
  })

  test.runIf(HAS_INGRESS)(
    'an application is publicly reachable through Traefik, at the first address of the load balancer pool',
    async () => {
      await waitForStatus(`http://${INGRESS}/`, 404)
      expect(await httpStatusAt(site.lab.stranger, `https://${INGRESS}/`)).toBe(404)
      await kubectl(host('polynode-1'), ['apply', '-f', '-'], APPLICATION)
      await waitForReplicas(SERVERS)
    },
  )

  test('the virtual IP takes writes and the application answers while each server in turn has no power', async () => {
    const remaining = new Set(SERVERS)
    while (remaining.size > 0) {
      const holder = await waitForVipHolder(site, ADDRESS)
      const lost = remaining.has(holder.name) ? holder : host([...remaining][0] ?? '')
      remaining.delete(lost.name)
      await lost.powerCut()
      const cutAt = performance.now()
      const seconds = (): string => `${((performance.now() - cutAt) / 1000).toFixed(0)} s`
      const write = () =>
        kubectlAtVip('label', 'node', 'pi', `lost=${lost.name}`, '--overwrite').catch(() => null)
      await until(`a write without ${lost.name}`, write, LONG_POLL)
      const written = seconds()
      await waitForReplicas(SERVERS.filter((name) => name !== lost.name))
      const application = HAS_INGRESS ? `, no more failed requests after ${seconds()}` : ''
      process.stdout.write(
        `without ${lost.name} (${holder.name} had the virtual IP): a write after ${written}${application}\n`,
      )
      await lost.boot()
      const isReady = async () => (await lost.sh('k3s kubectl get --raw /readyz')).code === 0 || null
      await until(`the API of ${lost.name}`, isReady, LONG_POLL)
      await waitForReplicas(SERVERS)
      expect(await lost.must(`k3s kubectl get nodes -l lost=${lost.name} -o name`)).toMatch(/^nodes?\/pi\s*$/)
    }
    const status = () => site.drover(['status', 'homelab', '--check'])
    await until('a healthy cluster', async () => (await status()).code === 0 || null, {
      ...LONG_POLL,
      everyMs: 5_000,
      saw: async () => (await status()).stdout,
    })
  }, 1_800_000)

  test('the virtual IP is restored after it is removed from its interface', async () => {
    await (await waitForVipHolder(site, ADDRESS)).must(`ip address flush to ${ADDRESS}/32`)
    expect(await waitForStatus(`https://${ADDRESS}:6443/ping`, 200)).toBe(true)
  })

  test('the virtual IP moves to exactly one other server when k3s is killed on its holder', async () => {
    const killed = await waitForVipHolder(site, ADDRESS)
    await killed.must(K3S_LAYOUT.killall, { timeoutMs: 180_000 })
    await waitForVipHolder(site, ADDRESS, killed.name)
    expect(await waitForStatus(`https://${ADDRESS}:6443/ping`, 200)).toBe(true)
  })

  test('deleting the cluster removes the virtual IP', async () => {
    await site.must(['delete', 'cluster', 'homelab', '--confirm', 'homelab', '--wait'], {
      timeoutMs: 600_000,
    })
    expect((await vipHoldersOf(site, ADDRESS)).map(({ name }) => name)).toEqual([])
  })
})
