// A move's plan must know what `'workload.stop'` and `'workload.start'` will meet.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import type { Pod } from '../../kit/kubernetes/objects.ts'
import { reportPod } from '../../kit/kubernetes/kubelets.ts'
import { until } from '../../kit/kubernetes/until.ts'
import {
  canRunVolumeSite,
  claimOf,
  deploymentOf,
  PODS,
  podSpecOf,
  useKubernetesVolumeSite,
} from './volume-site.ts'

/** A scheduled backup would count among the steps of a move. */
const UNSCHEDULED = 'volumeBackups: false\n'

describe.runIf(canRunVolumeSite('moves'))('a move', () => {
  const world = useKubernetesVolumeSite()
  const { site, run, deploy, placeOf } = world
  const application = (name: string, more = {}) => [
    claimOf(name),
    deploymentOf(name, podSpecOf(name, [name], more)),
  ]
  /** Planning creates the repository, whose empty copies don't count. */
  const volumeSteps = () => site.fixture.ledger().filter((line) => / volume\.(?!copy)/.test(line))
  const nodesOf = (...claims: string[]) =>
    Promise.all(claims.map(async (claim) => (await placeOf(claim)).node))

  it("refuses an operator's workload before it copies anything, and gives the command for the other claims", async () => {
    await world.cluster.kubectl('create secret generic operator')
    const uid = await world.cluster.kubectl('get secret operator -o jsonpath={.metadata.uid}')
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'operator', uid, controller: true }]
    const [claim, workload] = application('metrics')
    await deploy([
      claim,
      { ...workload, metadata: { name: 'metrics', ownerReferences } },
      ...application('wiki'),
    ])
    await site.apply(UNSCHEDULED)
    const text = await run('volume move home --from node-2 --yes --wait', 1)
    expect(volumeSteps()).toEqual([])
    expect(text).toContain(
      "default/metrics can't move: Deployment default/metrics belongs to Secret operator",
    )
    const [command] = /drover volume move home default\/wiki\b/.exec(text) ?? ['']
    await run(`${command} --yes --wait`)
    expect(await nodesOf('metrics', 'wiki')).toEqual(['node-2', 'node-1'])
  })

  it("refuses to take a pod away from its device, and names its hostPath's files", async () => {
    const addDevice = (node: string) => {
      mkdirSync(`${world.cluster.hostOf(node).root}/dev`, { recursive: true })
      writeFileSync(`${world.cluster.hostOf(node).root}/dev/ttyUSB0`, '')
    }
    addDevice('node-2')
    const volumes = [
      { name: 'radio', hostPath: { path: '/dev/ttyUSB0', type: 'CharDevice' } },
      { name: 'recordings', hostPath: { path: '/srv/recordings', type: 'DirectoryOrCreate' } },
    ]
    await deploy(application('house', { volumes }))
    await site.apply(UNSCHEDULED)
    const loss = await run('what-if node-2')
    expect([
      loss.includes('hostPath /srv/recordings of Deployment default/house'),
      loss.includes('tty'),
    ]).toEqual([true, false])
    const refusal = await run('volume move home default/house --yes --wait', 3)
    expect(volumeSteps()).toEqual([])
    expect(refusal).toMatch(/ERROR.*hostPath \/dev\/ttyUSB0, which node-1 doesn't have/)
    addDevice('node-1')
    expect(await run('volume move home default/house --yes --wait')).toMatch(
      /WARNING.*hostPath \/srv\/recordings/,
    )
  })

  it('refuses a pod that must stay beside another, or that names its Node', async () => {
    const term = { labelSelector: { matchLabels: { app: 'cache' } }, topologyKey: 'kubernetes.io/hostname' }
    const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }
    await deploy([...application('cache'), ...application('web', { affinity })])
    await site.apply(UNSCHEDULED)
    expect(await run('volume move home default/web --yes', 1)).toContain("wouldn't fit")
    await world.cluster.apply(application('cache', { nodeName: 'node-2' }))
    expect(await run('volume move home default/cache --yes', 3)).toContain('has nodeName: node-2')
  })

  it("takes along a CronJob's other claim, lets its Job finish, and suspends it meanwhile", async () => {
    const template = { spec: podSpecOf('export', ['wiki', 'exports'], { restartPolicy: 'Never' }) }
    const cronJobWith = (more: object) => ({
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'export' },
      spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: { template } }, ...more },
    })
    await deploy(async () => {
      await world.cluster.apply([...application('wiki'), claimOf('exports'), cronJobWith({})])
      await world.cluster.kubectl('create job now --from=cronjob/export')
    })
    await site.apply(UNSCHEDULED)
    const isSuspended = async () =>
      (await world.cluster.kubectl('get cronjob export -o jsonpath={.spec.suspend}')) === 'true'
    const finishJob = async () => {
      await until('the CronJob is suspended', isSuspended)
      const pods = await world.cluster.list<Pod>(PODS)
      await reportPod(
        world.cluster,
        pods.find(({ metadata }) => metadata.name.startsWith('now-')) as Pod,
        'succeeded',
      )
      return pods.length
    }
    const [text, podsWhileJobRan] = await Promise.all([
      run('volume move home default/wiki --yes --wait'),
      finishJob(),
    ])
    expect(podsWhileJobRan).toBe(2)
    expect(text).toContain('CronJob default/export')
    expect([await nodesOf('wiki', 'exports'), await isSuspended()]).toEqual([['node-1', 'node-1'], false])
    await world.cluster.apply([cronJobWith({ suspend: true })])
  })

  it('keeps hard links and holes of the files that change between its two copies', async () => {
    await deploy(application('images'))
    await site.apply(UNSCHEDULED)
    const sh = (cwd: string, script: string) => execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' })
    const old = (await placeOf('images')).folder
    sh(
      old,
      'head -c 6M /dev/urandom >segment; ln segment link; head -c 1M /dev/urandom >grows; truncate -s 100M sparse',
    )
    site.before = ({ kind }) =>
      kind === 'workload.stop' && sh(old, 'echo row >>segment; echo row >>sparse; truncate -s 100M grows')
    await run('volume move home default/images --yes --wait')
    const moved = (await placeOf('images')).folder
    const list = "stat -c '%n %s %h' *; sha256sum *"
    expect(sh(moved, list)).toBe(sh(old, list))
    expect(Number.parseInt(sh(moved, 'du -sm'))).toBeLessThan(20)
  })

  it("fails if a client that was ready doesn't come back", async () => {
    await deploy([...application('wiki'), deploymentOf('client', podSpecOf('client', []))])
    await site.apply(UNSCHEDULED)
    site.before = async ({ kind }) => {
      const pods =
        kind === 'workload.stop' ? await world.cluster.list<Pod>(`${PODS}?labelSelector=app%3Dclient`) : []
      for (const pod of pods) await reportPod(world.cluster, pod, 'unready')
    }
    expect(await run('volume move home default/wiki --yes --wait', 1)).toContain(
      "after 10 min Deployment default/client isn't ready",
    )
  })
})
