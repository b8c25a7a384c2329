import { RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { webDeployment } from '../kit/builders/web-deployment.ts'
import { applySpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import { readBootCount, readCordonedNodes } from './drover/maintenance-lab.ts'
import { kubectl } from './drover/pods.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PlanSchema = z.object({
  findings: z.array(
    z.object({ said: z.object({ code: z.string(), args: z.record(z.string(), z.unknown()) }) }),
  ),
})
const LONG = { timeoutMs: 900_000 }

/** New pods of the Deployment get ready only on a host that has the file `/srv/NAME`. */
const gated = (name: string) => ({
  name,
  startup: `until [ -e /srv/${name} ]; do /bin/busybox sleep 1; done`,
})
const on = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } })

const budget = (name: string, app: string, minAvailable: number) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { minAvailable, selector: { matchLabels: { app } } },
})

/** No Longhorn runs. The test sets the status of its objects. */
const longhornType = (kind: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.longhorn.io` },
  spec: {
    group: 'longhorn.io',
    scope: 'Namespaced',
    names: { kind, plural: `${kind.toLowerCase()}s` },
    versions: [
      {
        name: 'v1beta2',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
})
const longhorn = (kind: string, name: string, fields: object) => ({
  apiVersion: 'longhorn.io/v1beta2',
  kind,
  metadata: { name },
  ...fields,
})
const volume = (robustness: string) => longhorn('Volume', 'data', { status: { robustness } })
const replica = (nodeID: string) =>
  longhorn('Replica', nodeID, { spec: { volumeName: 'data', nodeID, healthyAt: '2026-01-01T00:00:00Z' } })

describe.skipIf(skipOrFail() || skipWithoutWorkloads('workloads'))(
  'maintenance of a server and an agent with pods',
  () => {
    let site: Site
    const host = (name: string) => site.lab.host(name)
    const apply = (...items: readonly object[]) =>
      kubectl(host('one'), ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    const readyPodsOf = (name: string) =>
      kubectl(host('one'), ['get', 'deploy', name, '-o', 'jsonpath={.status.readyReplicas}'])
    const runId = async () => (await listResources(site, 'runs', RunResponseSchema))[0]?.id ?? ''
    const status = async () => (await site.drover(['status', 'home'])).stdout.replaceAll(/\s+/g, ' ')
    const untilStatus = (pattern: RegExp): Promise<string> =>
      until(String(pattern), async () => pattern.exec(await status())?.input ?? null, {
        limitMs: 600_000,
        everyMs: 5000,
        saw: status,
      })
    const createOn = async (node: string, items: readonly object[]): Promise<void> => {
      const other = node === 'one' ? 'two' : 'one'
      await host('one').must(`k3s kubectl cordon ${other}`)
      await apply(...items)
      await host('one').must(
        `k3s kubectl wait --for=condition=Available deploy --all --timeout=300s && k3s kubectl uncordon ${other}`,
        LONG,
      )
    }
    const findingsOf = async (...args: readonly string[]) => {
      const json: unknown = JSON.parse(await site.must([...args, '--dry-run', '-o', 'json'], LONG))
      const { plan } = z.object({ plan: PlanSchema }).parse(json)
      return Object.fromEntries(
        plan.findings.map(({ said }) => [said.code.replace('finding.interrupts.', ''), said.args['names']]),
      )
    }
    /** Runs the command in a message that starts with these words. */
    const runRemedy = (text: string, start: string): Promise<string> => {
      const [command] =
        new RegExp(`kubectl ${start}.*?(?=\\. [A-Z]| next:| Next:|$)`).exec(text) ?? expect.unreachable(text)
      return host('one').must(
        `KUBE_EDITOR='sed -i s/minAvailable:.1/minAvailable:\\ 0/' k3s ${command}`,
        LONG,
      )
    }

    beforeAll(async () => {
      site = await openSite({ name: 'workloads', hosts: { one: 'server', two: 'worker' } })
      await applySpec(site, {
        cluster: 'home',
        k3s: { version: site.k3s.version, origin: 'cache' },
        servers: { names: ['one'] },
        agents: { names: ['two'] },
        options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
        upgrade: { workloadTimeoutMinutes: 2 },
      })
    }, 1_200_000)
    afterAll(() => site.close())

    test('a reboot keeps a replica ready, and waits for pods and volumes before the next host', async () => {
      await apply(longhornType('Volume'), longhornType('Replica'))
      await host('one').must('touch /srv/web /srv/pinned /srv/dropped')
      await createOn('one', [
        webDeployment({ ...gated('web'), replicas: 2 }),
        webDeployment({ ...gated('pinned'), spec: on('one') }),
        webDeployment(gated('dropped')),
      ])
      await apply(
        volume('healthy'),
        replica('one'),
        replica('two'),
        webDeployment({ ...gated('broken'), spec: on('one') }),
      )
      expect(await findingsOf('reboot', 'home')).toMatchObject({
        single: 'Deployment default/dropped (on one)',
        'no-node': expect.stringContaining('Deployment default/pinned (on one)') as string,
      })
      expect(await findingsOf('reboot', 'one', '--no-drain')).toMatchObject({
        together: 'Deployment default/web (on one)',
      })

      const boots = readBootCount(host('two'))
      await host('one').must('rm /srv/pinned /srv/dropped')
      await site.must(['reboot', 'home', '--yes'], LONG)
      await untilStatus(/is the last ready pod of Deployment default\/web.*Running, but not ready/)
      expect(await readyPodsOf('web')).toBe('1')
      await apply(volume('degraded'))
      await kubectl(host('one'), ['delete', 'deploy', 'dropped'])
      await host('two').must('touch /srv/web')

      await untilStatus(/its workloads are not back yet: Deployment default\/pinned has 0 of 1/)
      await site.killCoordinator()
      await host('one').must('systemctl kill -s KILL drover-agent')
      await site.startCoordinator()
      const stopped = await untilStatus(/the workloads of one aren't back after 2 min/)
      expect(stopped).toMatch(
        /has stopped: Deployment default\/pinned has 0 of 1 pods ready \(default\/pinned-\S+ Running, but not ready\)/,
      )
      expect(stopped).not.toMatch(/default\/(?:broken|dropped|web)/)
      expect(await readCordonedNodes(host('one'))).toEqual([])

      await site.must(/drover (retry run-\w+ --skip-wait)/.exec(stopped)?.[1]?.split(' ') ?? [])
      await untilStatus(/its Longhorn volumes aren't healthy yet: data is degraded/)
      expect(readBootCount(host('two'))).toBe(boots)
      await apply(volume('healthy'))
      await site.must(['retry', await runId(), '--wait'], LONG)
      expect([readBootCount(host('two')), await readyPodsOf('web')]).toEqual([boots + 1, '2'])
    }, 1_800_000)

    test('a stuck drain names each cause, and the printed remedies work', async () => {
      await kubectl(host('one'), ['delete', 'deploy', '--all'])
      const { metadata, spec } = webDeployment({ name: 'bare' }).spec.template
      await createOn('two', [
        { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name: 'bare' }, spec },
        webDeployment({ name: 'held', metadata: { finalizers: ['example.com/archive'] } }),
        webDeployment({ name: 'slow', spec: { terminationGracePeriodSeconds: 3600 } }),
        webDeployment({ name: 'strict' }),
        budget('strict', 'strict', 1),
      ])
      expect(await findingsOf('drain', 'two')).toMatchObject({
        'no-controller': 'Pod default/bare (on two)',
        budget: 'Deployment default/strict (on two, budget strict)',
        grace: 'Deployment default/slow (on two, up to 60 min)',
      })
      await site.must(['drain', 'two', '--yes'], LONG)
      await runRemedy(await untilStatus(/no controller would start these pods of two/), 'delete pod')
      await site.must(['retry', await runId()])
      const [, slow = ''] =
        /(delete pod -n default slow-\S+ --force)/.exec(await untilStatus(/slow-\S+ --force/)) ?? []
      await kubectl(host('one'), slow.split(' '))

      const stopped = await untilStatus(/two hasn't been drained after/)
      expect(stopped).toMatch(
        /held-\S+ has been terminating since \S+ held by the finalizer example.com\/archive/,
      )
      expect(await readCordonedNodes(host('one'))).toEqual([])
      await runRemedy(stopped, 'edit pdb')
      await runRemedy(stopped, 'patch pod')
      await site.must(['retry', await runId(), '--wait'], LONG)
      expect(await status()).toMatch(/two agent .* cordoned/)
    }, 1_800_000)
  },
)
