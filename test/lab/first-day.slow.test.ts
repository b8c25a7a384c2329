import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { skipWithoutLabInternet } from './drover/lab-internet.ts'
import { type OnlineQuickStart, openOnlineQuickStart, registryArchives } from './drover/online-quick-start.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { waitUntilHealthy } from './guest/quick-start-tests.ts'
import { HOST_KINDS } from './host-kinds.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { separateHosts, SLOW_LINE, slowDownOutside } from './slow-line.ts'
import { until } from './until.ts'

const SCENARIO = 'first-day'
const HOSTS = ['one', 'two', 'three']
const HOST_ROUND_TRIP_MS = 30
const DOMAIN = 'shop.lab.test'
const KUBELET_PORT = 10_250
/** k3s and three copies of its images share 5 Mbit/s. */
const LONG = { timeout: 3_600_000 }
const WAIT = { limitMs: 1_500_000, everyMs: 5000 }
const POLL = { timeout: 180_000, interval: 3000 }
const IS_REAL = (process.env['K3S_BIN'] ?? '') !== ''

const pod = (name: string, node: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec:
  nodeName: ${node}
  containers:
    - name: web
      image: docker.io/library/busybox:lab
      command: [sh, -c, "mkdir /www; echo ${name} >/www/index.html; exec httpd -f -p 8080 -h /www"]
---`

/** An application, and two clients on another host. */
const SHOP = `${pod('shop', 'two')}${pod('friend', 'three')}${pod('other', 'three')}
{ apiVersion: v1, kind: Service, metadata: { name: shop }, spec: { selector: { app: shop }, ports: [{ port: 8080 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec:
  rules:
    - host: ${DOMAIN}
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: shop, port: { number: 8080 } } } }]`

const POLICY = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: shop }
spec:
  podSelector: { matchLabels: { app: shop } }
  ingress:
    - from:
        - podSelector: { matchLabels: { app: friend } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }`

const MIDDLEWARE = `
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: { name: shop }
spec: { compress: {} }`

const firewallFor = (admin: string): string => `
firewall:
  admins: [${admin}/32]
  expose:
    - { ports: [80, 443], to: anyone }
    - { ports: [6443], to: admins, on: servers }
`

const WebhookSchema = z.looseObject({ type: z.string() })

const skipWithoutImages = (): boolean => {
  const isMissing = IS_REAL && registryArchives().length === 0
  if (isMissing)
    process.stdout.write(`${SCENARIO}: skipped, because a real k3s needs archives in K3S_REGISTRY_IMAGES\n`)
  return isMissing
}

describe.skipIf(skipOrFail() || skipWithoutLabInternet(SCENARIO) || skipWithoutImages())(
  'the quick start with no k3s options, on distant hosts without iptables, behind a slow line',
  () => {
    let tour: OnlineQuickStart

    const apply = (manifest: string): Promise<string> =>
      tour.type(`kubectl apply -f - <<'END'\n${manifest}\nEND`)

    /** Waits until the outside machine gets the shop's page from each host's port 80. */
    const waitForIngress = async (): Promise<void> => {
      const saw = (): Promise<string> => tour.type('kubectl get pods,services -A -o wide')
      for (const { name, address } of tour.lab.hosts()) {
        const curl = ['curl', '-sm', '20', '--noproxy', '*', '-H', `Host: ${DOMAIN}`, `http://${address}/`]
        const answers = async (): Promise<true | null> =>
          (await tour.lab.stranger.exec(curl)).stdout === 'shop\n' || null
        await until(`the Ingress on ${name}`, answers, { ...WAIT, saw })
      }
    }

    /** Returns the clients that get the shop's page from its Service. */
    const clientsServed = async (): Promise<readonly string[]> => {
      const ip = await tour.type('kubectl get service shop -o jsonpath={.spec.clusterIP}')
      // A static busybox's wget can crash.
      const get = `printf "GET / HTTP/1.0\\r\\n\\r\\n" | nc -w 5 ${ip} 8080 | tail -n 1`
      const served = []
      for (const client of ['friend', 'other'])
        if ((await tour.type(`kubectl exec ${client} -- sh -c '${get}'`)) === 'shop\n') served.push(client)
      return served
    }

    beforeAll(async () => {
      const hosts = HOSTS.map((name) => ({ name, ...HOST_KINDS['without iptables'].host }))
      tour = await openOnlineQuickStart({ name: SCENARIO, hosts })
      await slowDownOutside(tour.lab, SLOW_LINE)
      await separateHosts(tour.lab, HOST_ROUND_TRIP_MS)
      await tour.type(tour.blocks.install)
    }, LONG.timeout)
    afterAll(() => tour.close())

    test('`drover up` finds the release by its channel, downloads it and ends healthy', LONG, async () => {
      const { webhookUrl, requests } = tour.internet
      const terminal = tour.typeOnTerminal(`${tour.blocks.up} --alert-url ${webhookUrl}`)
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
      // `drover up` adds its own channel last, so this one receives the alerts until then.
      await terminal.answer(/Approved\. Run/, '')
      await tour.type(`drover notify add early --format webhook --to ${webhookUrl}`)
      const { code, screen } = await terminal.ended
      expect(screen).toMatch(/home is up: .*3 servers[^]*A test alert .*has arrived/)
      expect(code).toBe(0)
      expect(requests()).toMatch(/302 GET https:\/\/update\.k3s\.io\/v1-release\/channels\//)
      expect(requests()).toContain(`/releases/download/${encodeURIComponent(tour.k3s.version)}/k3s`)
      await waitUntilHealthy(tour)
      expect((await tour.type(tour.blocks.use)).match(/^(?:one|two|three) +Ready/gm)).toHaveLength(3)
    })

    test.runIf(IS_REAL)('an Ingress answers through the packaged Traefik and ServiceLB', LONG, async () => {
      await apply(SHOP)
      await waitForIngress()
      expect(tour.internet.requests()).toMatch(
        /200 GET https:\/\/registry-1\.docker\.io\/v2\/.*traefik\/blobs/,
      )
    })

    test("turning on Drover's firewall closes the kubelet's port to the outside", async () => {
      const { admin, stranger } = tour.lab
      const { address } = tour.lab.host('one')
      const fromOutside = (): Promise<readonly number[]> =>
        reachablePortsFrom(stranger, address, [KUBELET_PORT])
      await expect.poll(fromOutside, POLL).toEqual([KUBELET_PORT])
      appendFileSync(join(tour.laptop.home, 'drover/home.yaml'), firewallFor(admin.address))
      await tour.type('drover apply -f home.yaml --yes --wait')
      expect(await fromOutside()).toEqual([])
    })

    test.runIf(IS_REAL)(
      'behind the firewall, the Ingress answers, and a NetworkPolicy blocks and allows',
      async () => {
        await waitForIngress()
        await tour.type('kubectl wait pod/friend pod/other --for condition=Ready --timeout 10m')
        await expect.poll(clientsServed, POLL).toEqual(['friend', 'other'])
        await apply(POLICY)
        await expect.poll(clientsServed, POLL).toEqual(['friend'])
        await waitForIngress()
      },
    )

    test('the cluster is healthy, and has sent no alert at any time', async () => {
      await waitUntilHealthy(tour)
      const received = tour.internet.receivedWebhooks().map((body) => WebhookSchema.parse(body))
      expect(received.filter(({ type }) => type !== 'test')).toEqual([])
      expect(received).not.toEqual([])
    })

    test.runIf(IS_REAL)("disabling k3s's Traefik keeps its CRDs and their objects", LONG, async () => {
      const readId = (): Promise<string> =>
        tour.type('kubectl get middleware shop -o jsonpath={.metadata.uid}')
      await apply(MIDDLEWARE)
      const id = await readId()
      appendFileSync(join(tour.laptop.home, 'drover/home.yaml'), 'options: { disable: [traefik] }\n')
      await tour.type('drover apply -f home.yaml --yes --wait')
      await tour.type(
        'kubectl -n kube-system wait --for delete helmchart/traefik helmchart/traefik-crd --timeout 15m',
      )
      expect(await readId()).toBe(id)
    })
  },
)
