import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readPage } from '../docs/pages.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { publishK3s } from './drover/mock-releases.ts'
import { type OnlineQuickStart, openOnlineQuickStart } from './drover/online-quick-start.ts'
import { filesWorkload, namespaceObject } from './drover/volume-lab.ts'
import {
  type Answer,
  IS_REAL_K3S,
  provideRestic,
  setYamlFields,
  skipWalkthrough,
  typeAndAgree,
} from './drover/walkthrough.ts'
import { waitUntilHealthy } from './guest/quick-start-tests.ts'

const POLL = { timeout: 300_000, interval: 3000 }

/** The `drover` commands of each row, by its task. */
const ROWS = new Map(
  [...readPage('docs/guides/runbook.md').text.matchAll(/^\| \[([^\]]+)\]\S+ \| (.*) \|$/gm)].map(
    ([, task = '', cell = '']) => [
      task,
      [...cell.matchAll(/`(drover [^`]+)`/g)].map(([, command = '']) => command),
    ],
  ),
)

describe.skipIf(skipWalkthrough('runbook'))(
  'the runbook, on the spec that drover up writes',
  { timeout: 1_800_000 },
  () => {
    let tour: OnlineQuickStart
    let recoveryKey = ''
    const remaining = new Set(ROWS.keys())

    const commandsOf = (task: string): readonly string[] => {
      const commands = ROWS.get(task)
      if (commands === undefined) throw new Error(`the runbook has no row "${task}"`)
      remaining.delete(task)
      return commands
    }
    const runRow = (task: string, name = '', answers: readonly Answer[] = []): Promise<string> =>
      typeAndAgree(tour, commandsOf(task).join('\n').replaceAll('NAME', name), answers)
    const editSpec = (fields: string): void =>
      setYamlFields(join(tour.laptop.home, 'drover/home.yaml'), fields)
    const readyNodes = async (): Promise<string> =>
      [...(await tour.type('kubectl get nodes')).matchAll(/^(\w+) +Ready /gm)]
        .map(([, name]) => name)
        .join(' ')

    beforeAll(async () => {
      const hosts = ['one', 'two', 'three', 'four'].map((name) => ({ name }))
      tour = await openOnlineQuickStart({ name: 'runbook', hosts })
      await tour.type(tour.blocks.install)
      recoveryKey =
        /AGE-SECRET-KEY-1\w+/.exec(await typeAndAgree(tour, 'drover up root@10.0.0.11'))?.[0] ?? ''
      await waitUntilHealthy(tour)
    }, 1_800_000)
    afterAll(() => tour.close())

    test('status, logs and access', async () => {
      expect(await runRow('check status')).toContain('home is healthy')
      expect(await runRow('read logs', 'one')).toMatch(/k3s/)
      await runRow('give somebody kubectl access')
      expect(await tour.type('KUBECONFIG=anna.kubeconfig kubectl get nodes')).toMatch(/^one +Ready/m)
      expect(await runRow('give somebody access to Drover')).toContain('drover login')
    })

    test.runIf(IS_REAL_K3S)('volumes', async () => {
      const items = [namespaceObject('shop'), ...filesWorkload('shop', 'files', 'one')]
      const inPod = (script: string) =>
        tour.type(`kubectl -n shop exec deployment/files -- sh -c '${script}'`)
      const awaitPod = () => tour.type('kubectl -n shop rollout status deployment/files')
      const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items }).replace(
        '"Never"',
        '"IfNotPresent"',
      )
      await tour.type(`echo '${list}' | kubectl apply -f -`)
      await provideRestic(tour)
      await awaitPod()
      await inPod('head -c 3000000 /dev/urandom >/data/large')
      await runRow('back up volumes now')
      await inPod('rm /data/large; echo kept >/data/small')
      expect(await tour.type('drover volume backup home 2>&1 || true')).toContain('shrunk')
      expect(await runRow('accept that a volume has shrunk')).toContain('accepted')
      await inPod('rm /data/small')
      await runRow('restore a volume')
      await awaitPod()
      expect(await inPod('cat /data/small')).toBe('kept\n')
    })

    test('a worker joins, the cluster grows to three servers, and the worker leaves', async () => {
      await runRow('add a worker')
      expect(await readyNodes()).toBe('four one')
      await runRow('go from one server to three')
      expect(await runRow('retire a machine', 'four', [['type the name', 'four']])).toContain('four is wiped')
      expect(await readyNodes()).toBe('one three two')
      expect((await runRow('see whether a server may go down')).match(/voter/g)?.length).toBeGreaterThan(2)
      expect(await runRow('see what would stop if a machine died')).toContain('If two died')
    })

    test.runIf(IS_REAL_K3S)('a volume moves to another host with its data', async () => {
      await runRow('move a volume')
      await tour.type('kubectl -n shop rollout status deployment/files')
      expect(await tour.type('kubectl -n shop get pods -o jsonpath={..nodeName}')).toMatch(/^(two|three)$/)
      expect(await tour.type('kubectl -n shop exec deployment/files -- cat /data/small')).toBe('kept\n')
    })

    test('maintenance', async () => {
      await runRow('take a machine out of service', 'two')
      await runRow('reboot a machine or a cluster', 'three')
      await runRow('renew certificates')
      const next = await nextK3sBinary(tour.internet.folder, tour.k3s)
      publishK3s(tour.internet, next)
      editSpec(`k3s: { version: ${next.version} }`)
      await runRow('upgrade k3s')
      expect((await tour.type('kubectl get nodes')).split(next.version)).toHaveLength(4)
    })

    test('a snapshot restores', async () => {
      await tour.type('kubectl create configmap before')
      await runRow('back up the objects and volumes now')
      expect(await runRow('prove that a backup restores')).toContain('restores: k3s started')
      expect(await runRow('delete the backups that a changed spec no longer keeps')).toContain('Keeping')
      await tour.type('kubectl delete configmap before')
      await runRow('restore a snapshot', '', [['type the name', 'home']])
      expect(await tour.type('kubectl get configmap before -o name')).toBe('configmap/before\n')
    })

    test('a dead server is declared off and replaced', async () => {
      await waitUntilHealthy(tour)
      await tour.lab.host('three').powerCut()
      await expect.poll(() => tour.type('drover status'), POLL).toMatch(/three has been down/)
      expect(await runRow('free the StatefulSet pods of a machine that is off', 'three')).toContain(
        'three is declared off',
      )
      await runRow('replace a dead machine', 'three', [['What replaces', 'root@10.0.0.14']])
      expect(await readyNodes()).toBe('four one two')
    })

    test('the coordinator comes back on another host', async () => {
      await waitUntilHealthy(tour)
      await tour.lab.host('one').powerCut()
      const [command = ''] = commandsOf('recover a lost coordinator')
      const answers = [['Paste the recovery key', recoveryKey] as const]
      expect(await typeAndAgree(tour, `${command} --yes`, answers)).toContain('The coordinator is running on')
      expect([...remaining].filter((task) => IS_REAL_K3S || !task.includes('volume'))).toEqual([])
    })
  },
)
