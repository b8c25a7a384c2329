import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AddonSpec } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { applySpec, loadExampleSpec, planSpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import { type LabInternet, skipWithoutLabInternet, startLabInternet } from './drover/lab-internet.ts'
import { kubectl } from './drover/pods.ts'
import { reachablePortsFrom, sendUdp, watchUdp } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'two-vps-workloads'
const CHARTS = ['traefik', 'cert-manager', 'monitoring']
const DOMAIN = 'shop.lab.test'
/** The hosts' addresses on their second NIC. Those on the first stand for their public ones. */
const PRIVATE = { master: '10.10.0.11', worker: '10.10.0.12' }
/**
 * The example's ports, node-exporter's, and those of etcd, Traefik's pod, Prometheus, Alertmanager and a
 * NodePort.
 */
const PORTS = [22, 80, 443, 2379, 6443, 8080, 9090, 9093, 9100, 10_250, 30_080]
const VXLAN = 8472
const WAIT = { limitMs: 300_000, everyMs: 5_000 }
const POLL = { timeout: WAIT.limitMs, interval: WAIT.everyMs }

/** An application as a user would write it. Its rule has no label for Prometheus, and always fires. */
const SHOP = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop, namespace: apps }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      containers:
        - name: shop
          image: docker.io/library/busybox:lab
          command: [sh, -c, "mkdir /www; echo open >/www/index.html; exec httpd -f -p 8080 -h /www"]
---
{ apiVersion: v1, kind: Service, metadata: { name: shop, namespace: apps },
  spec: { selector: { app: shop }, ports: [{ port: 8080 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  namespace: apps
  annotations: { cert-manager.io/cluster-issuer: letsencrypt }
spec:
  tls: [{ hosts: [${DOMAIN}], secretName: shop-tls }]
  rules:
    - host: ${DOMAIN}
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: shop, port: { number: 8080 } } } }]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: shop, namespace: apps }
spec:
  groups:
    - name: shop
      rules: [{ alert: ShopHasFewReplicas, expr: 'kube_deployment_spec_replicas{deployment="shop"} < 3' }]
`

const CA_FILE = '/etc/lab-internet.pem'

/** What a user adds to the example's add-ons, plus trust in the lab's certificate. */
const addonFieldsFor = (addon: AddonSpec): Partial<AddonSpec> => {
  const webhook = { url: '${secret:webhook}', http_config: { tls_config: { insecure_skip_verify: true } } }
  const receivers = [{ name: 'null' }, { name: 'chat', webhook_configs: [webhook] }]
  const fields: Record<string, Partial<AddonSpec>> = {
    'cert-manager': {
      email: 'admin@drover.dev',
      values: {
        volumes: [{ name: 'ca', hostPath: { path: CA_FILE } }],
        volumeMounts: [{ name: 'ca', mountPath: CA_FILE }],
        extraEnv: [{ name: 'SSL_CERT_FILE', value: CA_FILE }],
      },
    },
    monitoring: { values: { alertmanager: { config: { route: { receiver: 'chat' }, receivers } } } },
    apps: { manifest: `${addon.manifest ?? ''}\n---${SHOP}` },
  }
  return fields[addon.name] ?? {}
}

const LabelsSchema = z.record(z.string(), z.string())
const WebhookSchema = z.object({ alerts: z.array(z.object({ labels: LabelsSchema })) })
const VectorSchema = z.object({ data: z.object({ result: z.array(z.object({ metric: LabelsSchema })) }) })
const DashboardSchema = z.object({
  panels: z.array(z.object({ targets: z.tuple([z.object({ expr: z.string() })]) })),
})

describe.skipIf(skipOrFail() || skipWithoutWorkloads(SCENARIO, CHARTS) || skipWithoutLabInternet(SCENARIO))(
  'the two-vps example with its add-ons and an application',
  () => {
    let site: Site
    let master: Host
    let worker: Host
    let internet: LabInternet
    let spec: object

    /** Evaluates a PromQL expression, and returns the sorted values of one label. */
    const query = async (expression: string, label: string): Promise<readonly string[]> => {
      const path = `/api/v1/namespaces/monitoring/services/prometheus-operated:9090/proxy/api/v1/query?query=${encodeURIComponent(expression)}`
      const { data } = VectorSchema.parse(JSON.parse(await kubectl(master, ['get', '--raw', path])))
      return data.result.map(({ metric }) => metric[label] ?? '').toSorted()
    }

    /** Sends to the VXLAN port from everywhere, and returns the sources that arrive, flannel's own included. */
    const vxlanSourcesAt = async (host: Host, peer: Host, privateIp: string): Promise<readonly string[]> => {
      const watch = await watchUdp(host, VXLAN)
      for (const from of [site.lab.stranger, site.lab.admin]) await sendUdp(from, host.address, VXLAN)
      await sendUdp(peer, privateIp, VXLAN)
      const sources = await watch.sources()
      await watch.end()
      return sources
    }

    beforeAll(async () => {
      site = await openSite({ name: SCENARIO, hosts: { master: 'master', worker: 'worker' }, nics: 2 })
      master = site.lab.host('master')
      worker = site.lab.host('worker')
      internet = await startLabInternet(site.lab, {
        folder: join(site.adminDir, 'internet'),
        records: { [DOMAIN]: worker.address },
      })
      await worker.writeFile(CA_FILE, readFileSync(internet.caFile))
      await site.must(['secret', 'set', 'webhook', '--cluster', 'two-vps'], { stdin: internet.webhookUrl })
      const example = await loadExampleSpec(site, 'two-vps', [...CHARTS, 'apps'])
      spec = {
        ...example,
        network: { node: '10.10.0.0/24' },
        addons: example.addons.map((addon) => ({ ...addon, ...addonFieldsFor(addon) })),
      }
    })
    afterAll(() => site.close())

    test('the add-ons come up in their namespaces, and only node-exporter runs on the server', async () => {
      await applySpec(site, spec)
      const namespacesOn = async (node: string): Promise<readonly string[]> => {
        const args = ['get', 'pods', '-A', `--field-selector=spec.nodeName=${node},status.phase=Running`]
        const names = await kubectl(master, [...args, '-o', 'jsonpath={.items[*].metadata.namespace}'])
        return names.split(' ').filter((name) => name !== 'kube-system')
      }
      expect(await namespacesOn('master')).toEqual(['monitoring'])
      expect(new Set(await namespacesOn('worker'))).toEqual(
        new Set(['apps', 'cert-manager', 'ingress', 'monitoring']),
      )
      expect((await planSpec(site, spec)).text).toContain('Nothing to do')
    })

    test('the Ingress answers an outsider over HTTPS, with a certificate from the issuer letsencrypt', async () => {
      const get = (): ReturnType<Host['exec']> =>
        site.lab.stranger.exec([
          ...'curl -sS -m 10 --noproxy * --cacert'.split(' '),
          internet.acmeRootFile,
          '--resolve',
          `${DOMAIN}:443:${worker.address}`,
          `https://${DOMAIN}/`,
        ])
      await until(
        'the page, with a trusted certificate',
        async () => (await get()).stdout === 'open\n' || null,
        {
          ...WAIT,
          saw: async () =>
            `${(await get()).stderr}${await kubectl(master, ['describe', 'orders,challenges', '-A'])}`,
        },
      )
      expect(internet.log()).toContain(
        `Attempting to validate w/ HTTP: http://${DOMAIN}:80/.well-known/acme-challenge/`,
      )
    })

    test('Prometheus scrapes both Nodes through the firewall, and no target is down', async () => {
      const on = (port: number): readonly string[] =>
        Object.values(PRIVATE).map((ip) => `${ip}:${String(port)}`)
      await expect.poll(() => query('up{job="node-exporter"} == 1', 'instance'), POLL).toEqual(on(9100))
      await expect
        .poll(() => query('count by (instance) (up{job="kubelet"} == 1) == 3', 'instance'), POLL)
        .toEqual(on(10_250))
      await expect
        .poll(() => query('up{job=~"apiserver|coredns|kube-state-metrics"} == 1', 'job'), POLL)
        .toEqual(['apiserver', 'coredns', 'kube-state-metrics'])
      await expect.poll(() => query('up == 0', 'job'), POLL).toEqual([])
    })

    test("an application's alert reaches Alertmanager and its receiver, which doesn't get the watchdog", async () => {
      const names = (): readonly unknown[] =>
        internet
          .receivedWebhooks()
          .flatMap((body) => WebhookSchema.parse(body).alerts.map(({ labels }) => labels['alertname']))
      await until('the alert', () => names().includes('ShopHasFewReplicas') || null, WAIT)
      await expect.poll(() => query('ALERTS{alertname="Watchdog"}', 'alertstate'), POLL).toEqual(['firing'])
      expect(names()).not.toContain('Watchdog')
    })

    test("Drover's dashboard has data in each panel, and no alert claims that a part of k3s is down", async () => {
      const board = await kubectl(master, [
        'get',
        'configmap/drover',
        '-n',
        'monitoring',
        '-o',
        'jsonpath={.data.*}',
      ])
      for (const { targets } of DashboardSchema.parse(JSON.parse(board)).panels)
        await expect
          .poll(() => query(`up{job="apiserver"} and on () (${targets[0].expr})`, 'job'), POLL)
          .toEqual(['apiserver'])
      await expect
        .poll(() => query('max by (node) (k3s_certificate_expiration_seconds{job="kubelet"})', 'node'), POLL)
        .toEqual(['master', 'worker'])
      await expect
        .poll(() => query('prometheus_rule_group_rules{rule_group=~".*;drover"} == 4', 'container'), POLL)
        .toEqual(['prometheus'])
      await expect
        .poll(() => query('ALERTS{alertname=~"Drover.*|.*Down|.*Unreachable"}', 'alertname'), POLL)
        .toEqual([])
    })

    test('each port is exposed only to those who need it', async () => {
      const { admin, stranger } = site.lab
      const paths = {
        'outsider to master': [stranger, master.address],
        'outsider to worker': [stranger, worker.address],
        'admin to master': [admin, master.address],
        'admin to worker': [admin, worker.address],
        'worker to master': [worker, PRIVATE.master],
        'master to worker': [master, PRIVATE.worker],
      } as const
      const reachable = await Promise.all(
        Object.entries(paths).map(async ([name, [from, to]]) => [
          name,
          await reachablePortsFrom(from, to, PORTS),
        ]),
      )
      expect(Object.fromEntries(reachable)).toEqual({
        'outsider to master': [],
        'outsider to worker': [80, 443],
        'admin to master': [22],
        'admin to worker': [22, 80, 443],
        'worker to master': [6443, 9100, 10_250],
        'master to worker': [80, 443, 9100, 10_250],
      })
      expect(await reachablePortsFrom(master, '127.0.0.1', [6443])).toEqual([6443])
      expect(await vxlanSourcesAt(master, worker, PRIVATE.master)).toEqual([PRIVATE.worker])
      expect(await vxlanSourcesAt(worker, master, PRIVATE.worker)).toEqual([PRIVATE.master])
    })
  },
)
