import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubectl } from './drover/pods.ts'
import type { QuickStart } from './drover/quick-start.ts'
import { deployShop, missingForShop, openShopCluster, startShopProbes, waitForSpread } from './drover/shop.ts'
import { awaitStatus } from './drover/sick-shop.ts'
import { skipOrFail } from './skip-or-fail.ts'

const POLL = { timeout: 240_000, interval: 3000 }

/** Holds Helm in the middle of an upgrade, until the ConfigMap `unblock` exists. */
const BLOCKING_HOOK = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'hook', annotations: { 'helm.sh/hook': 'pre-upgrade' } },
  spec: {
    restartPolicy: 'Never',
    containers: [
      {
        name: 'hook',
        image: 'busybox:lab',
        command: ['true'],
        envFrom: [{ configMapRef: { name: 'unblock' } }],
      },
    ],
  },
}

const missing = missingForShop()
if (missing !== null) process.stdout.write(`traefik-upgrades: skipped, because it ${missing}\n`)

describe.skipIf(skipOrFail() || missing !== null)(
  "k3s's Traefik with workload failover",
  { timeout: 900_000 },
  () => {
    let tour: QuickStart
    const server = () => tour.lab.host('one')
    const inSystem = (line: string, input?: string) =>
      kubectl(server(), ['-n', 'kube-system', ...line.split(' ')], input)
    const deployment = () => inSystem('get deployment traefik -o yaml')
    const setValues = (valuesContent: string) =>
      inSystem(
        'apply -f -',
        JSON.stringify({
          apiVersion: 'helm.cattle.io/v1',
          kind: 'HelmChartConfig',
          metadata: { name: 'traefik' },
          spec: { valuesContent },
        }),
      )
    const awaitRollout = async (text: string, replicas = 3) => {
      await expect.poll(deployment, POLL).toContain(text)
      await expect
        .poll(() => inSystem('rollout status deployment traefik --watch=false'), POLL)
        .toContain('success')
      await expect.poll(deployment, POLL).toContain(`readyReplicas: ${replicas}`)
    }
    const onAllHosts = (line: string) => Promise.all(tour.lab.hosts().map((host) => host.must(line)))

    beforeAll(async () => {
      tour = await openShopCluster('traefik')
      await waitForSpread(server(), 3)
      await deployShop(server())
    }, 1_200_000)
    afterAll(() => tour.close())

    test('a new value arrives, and no request fails', async () => {
      await awaitRollout('requestAcceptGraceTimeout')
      const probes = await startShopProbes(tour, [server()])
      try {
        await probes.waitUntilSteady(Date.now())
        const since = Date.now()
        await setValues('logs: { access: { enabled: true } }')
        await awaitRollout('--accesslog=true')
        await waitForSpread(server(), 3)
        expect(probes.describeFailures(since)).toContain('ingress in the seconds []')
      } finally {
        probes.stop()
      }
    })

    test('an upgrade that failed over the replicas of an older agent is repeated, without an uninstall', async () => {
      const service = await inSystem('get service traefik -o jsonpath={.metadata.uid}')
      await onAllHosts('systemctl stop drover-agent')
      await inSystem('patch helmchart traefik --type merge -p {"spec":{"set":{"deployment.replicas":null}}}')
      await awaitRollout('  replicas: 1\n', 1)
      await inSystem('patch deployment traefik --field-manager unknown -p {"spec":{"replicas":3}}')
      await setValues('logs: { general: { level: WARN } }')
      await expect.poll(() => inSystem('get secrets -l status=failed -o name'), POLL).toContain('traefik')
      await onAllHosts('systemctl start drover-agent')
      await awaitRollout('--log.level=WARN')
      expect(await inSystem('get service traefik -o jsonpath={.metadata.uid}')).toBe(service)
    })

    test('an upgrade whose Helm is killed is repeated, without an uninstall', async () => {
      const service = await inSystem('get service traefik -o jsonpath={.metadata.uid}')
      await setValues(
        JSON.stringify({ logs: { general: { level: 'FATAL' } }, extraObjects: [BLOCKING_HOOK] }),
      )
      await expect.poll(() => inSystem('get pods -o name'), POLL).toContain('pod/hook')
      await inSystem('delete pod -l job-name=helm-install-traefik --grace-period=1')
      await inSystem('create configmap unblock')
      await awaitRollout('--log.level=FATAL')
      await awaitStatus(tour, /^home is healthy/)
      expect(await inSystem('get service traefik -o jsonpath={.metadata.uid}')).toBe(service)
      // k3s marks the interrupted revision as failed.
      expect(await inSystem('delete secrets -l status=failed -o name')).toContain('traefik')
    })

    test("an update to the host's network finishes, and the user's own replicas win", async () => {
      await setValues('hostNetwork: true')
      await awaitRollout('hostNetwork: true', 1)
      await setValues('{ deployment: { replicas: 2 }, logs: { general: { level: ERROR } } }')
      await awaitRollout('--log.level=ERROR', 2)
      expect(await inSystem('get secrets -l status=failed -o name')).toBe('')
    })

    test('values that the API refuses make a condition False, until they are corrected', async () => {
      await setValues('service: { spec: { type: Wrong } }')
      expect((await awaitStatus(tour, /Helm release traefik has failed/)).text).toContain('Wrong')
      await setValues('logs: { general: { level: DEBUG } }')
      await awaitStatus(tour, /^home is healthy/)
    })
  },
)
