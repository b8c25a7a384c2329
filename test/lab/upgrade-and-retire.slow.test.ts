// A plan names all that it will do, and data is deleted only while its new copy is there. The machines and the
// applications are the judges.
import { setTimeout as delay } from 'node:timers/promises'
import { formatMessage, type PlanResponse, type RunResponse } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { changeSpec } from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { readStepJournals, runsK3s } from './drover/journal-triggers.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { kubectl } from './drover/pods.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'upgrade-and-retire'
const SERVERS = ['one', 'two', 'three']
const HOSTS = [...SERVERS, 'four']
const DISABLED = ['metrics-server']
const firewallWith = (ports: readonly number[]): string =>
  `firewall: { expose: [{ ports: [${ports.join(', ')}], to: anyone }] }`
const SPEC = `cluster: home
k3s: { version: v1.36 }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [four] }
options: { disable: [${DISABLED.join(', ')}] }
${firewallWith([80, 443])}`
const NEW_PORT = 8080

/** A pod on `four` that no drain may evict, so that the drain lasts until the test deletes it. */
const HOLD_DRAIN = `kubectl create deployment slow --image docker.io/library/busybox:lab --replicas 0 -- sleep 1d
  kubectl patch deployment slow -p '{"spec": {"replicas": 1, "template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "four"}, "terminationGracePeriodSeconds": 0}}}}'
  kubectl rollout status deployment slow --timeout 120s
  kubectl create poddisruptionbudget slow --selector app=slow --min-available 1`
/** How long the new host stays off once only the wipe is left, which takes seconds. */
const STAYS_OFF_MS = 60_000
const WAIT = { limitMs: 600_000, everyMs: 2000 }

const lacksNextK3s = (process.env['K3S_NEXT_BIN'] ?? '') === ''
if (lacksNextK3s) process.stdout.write(`${SCENARIO}: skipped, because it needs K3S_NEXT_BIN\n`)
const isSkipped = skipOrFail() || lacksNextK3s || skipWithoutApplications(SCENARIO, DISABLED)

describe.skipIf(isSkipped)('three servers, and an agent with the volumes', () => {
  let site: ApplicationSite
  let next: K3sBinary

  beforeAll(async () => {
    site = await openApplicationSite('retire', HOSTS, { spec: SPEC, volumesOn: 'four' })
    next = await nextK3sBinary(site.tour.laptop.home, site.tour.k3s)
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('after a cancelled upgrade, the plan for a new port names the rest of the upgrade', async () => {
    const { lab, k3s } = site.tour
    const problems = await site.judge(async () => {
      await cancelUpgradeAfterFirstServer()
      const remaining = await hostsOn(k3s)
      const upgraded = await hostsOn(next)
      expect(upgraded).toEqual([expect.toBeOneOf(SERVERS)])

      await changeSpec(site, firewallWith([80, 443, NEW_PORT]), '--dry-run')
      const plan = JSON.parse(await site.tour.type('drover plan -f home.yaml -o json')) as PlanResponse
      const upgrades = (plan.effects ?? []).filter(({ kind }) => kind === 'k3s-version')
      expect(upgrades.map(({ host = '' }) => host).toSorted()).toEqual(remaining)
      for (const upgrade of upgrades) expect(upgrade).toMatchObject({ from: k3s.version, to: next.version })

      const lines = (await site.type('drover apply -f home.yaml --yes --wait')).split('\n')
      const upgrade = lines.find((line) =>
        line.includes(`upgrades k3s from ${k3s.version} to ${next.version}`),
      )
      expect(HOSTS.filter((name) => upgrade?.includes(name)).toSorted()).toEqual(remaining)
      expect(lines).toContainEqual(expect.stringContaining(`opens TCP ${String(NEW_PORT)} to anyone`))
    })
    expect(problems).toEqual([])
    expect(await hostsOn(next)).toEqual(HOSTS.toSorted())
    for (const host of lab.hosts())
      expect(await host.must('nft list table inet drover')).toContain(String(NEW_PORT))
  })

  test("the database's old host isn't wiped while its new host is off, and no write is lost", async () => {
    const { lab } = site.tour
    const old = lab.host('four')
    const before = await findDatabase()
    expect(before.host.name).toBe(old.name)
    await site.type(HOLD_DRAIN)

    const problems = await site.judge(async () => {
      // The volumes must not move to the coordinator's host: a coordinator that is off wipes nothing anyway.
      await site.type('kubectl cordon one')
      const since = Date.now()
      const retirement = site.type('drover delete host four --yes || echo exit $?')
      await waitForRun('the drain', (run) => run.orders.some(({ kind }) => kind === 'node.drain'))
      const after = await findDatabase()
      expect(after.host.name).toBeOneOf(['two', 'three'])
      await after.host.powerCut()
      await kubectl(lab.host('one'), ['uncordon', 'one'])
      await kubectl(lab.host('one'), ['delete', 'poddisruptionbudget,deployment', 'slow'])
      const hasWipeBegun = (): boolean =>
        readStepJournals(old, since).some(({ kind }) => kind === 'k3s.uninstall')
      const holdsWipe = ({ waits }: RunResponse): boolean =>
        waits.some(({ reason }) => formatMessage(reason).includes('four keeps the old copy'))
      await waitForRun("the wipe's turn", (run) => holdsWipe(run) || hasWipeBegun())
      // The run also waits for replicas that were on the new host. Without that wait, only the copy holds it.
      const [skipWait] = /drover retry \S+ --skip-wait/.exec(await site.type('drover status || true')) ?? []
      if (skipWait !== undefined) await site.type(skipWait)
      await delay(STAYS_OFF_MS)
      const status = await site.type('drover status || true')
      expect(await hasDatabase(old, before.folder)).toBe(true)
      expect(hasWipeBegun()).toBe(false)
      expect(status).toContain(`${after.host.name} is unreachable`)

      await after.host.boot()
      const screen = await retirement
      expect(screen).toContain('four is wiped')
      expect(await hasDatabase(old, before.folder)).toBe(false)
      expect(runsK3s(lab.name, old)).toBe(false)
      expect(await hasDatabase(after.host, after.folder)).toBe(true)
      await old.powerCut()
    })
    process.stdout.write(`${String(site.client.acknowledged.size)} acknowledged writes are stored\n`)
    expect(problems).toEqual([])
  })

  async function cancelUpgradeAfterFirstServer(): Promise<void> {
    await site.type(`drover artifacts import ${next.path} --version ${next.version}`)
    const since = Date.now()
    await changeSpec(site, `k3s: { version: ${next.version}, origin: cache }`, '--yes')
    const { id } = await waitForRun('the upgrade', () => true)
    const isRestarting = (name: string): boolean =>
      readStepJournals(site.tour.lab.host(name), since).some(({ kind }) => kind === 'k3s.start')
    await until("the first server's restart", () => SERVERS.some(isRestarting) || null, {
      ...WAIT,
      everyMs: 200,
    })
    await site.type(`drover cancel ${id}`)
    await waitForRun(
      'the last step of the upgrade',
      ({ state, orders }) => state === 'cancelled' && orders.every(({ endedAt }) => endedAt !== null),
    )
    await until('an upgraded Node', async () => (await hostsOn(next)).length > 0 || null, WAIT)
  }

  /** Waits until the newest run of a spec matches. */
  function waitForRun(what: string, matches: (run: RunResponse) => boolean): Promise<RunResponse> {
    const { type } = site.tour
    const poll = async (): Promise<RunResponse | null> => {
      const runs = JSON.parse(await type('drover get runs -o json')) as readonly RunResponse[]
      const newest = runs.find(({ kind }) => kind === 'spec')
      return newest !== undefined && matches(newest) ? newest : null
    }
    return until(what, poll, { ...WAIT, saw: () => type('{ drover status; drover get runs; } 2>&1 || true') })
  }

  /** Returns the sorted names of the hosts whose kubelet has this version. */
  async function hostsOn({ version }: K3sBinary): Promise<readonly string[]> {
    const path = `{.items[?(@.status.nodeInfo.kubeletVersion=="${version}")].metadata.name}`
    const names = await site.tour.type(`kubectl get nodes -o 'jsonpath=${path}'`)
    return names.split(' ').filter((name) => name !== '')
  }

  /** Asks Kubernetes where the database's claim has its data. */
  async function findDatabase(): Promise<{ readonly host: Host; readonly folder: string }> {
    const { lab, type } = site.tour
    const volume = await type(
      'kubectl get pvc -n accounts data-accounts-postgresql-0 -o jsonpath={.spec.volumeName}',
    )
    const path = '{.spec.local.path} {.spec.nodeAffinity..values[0]}'
    const [folder = '', node = ''] = (await type(`kubectl get pv ${volume} -o 'jsonpath=${path}'`)).split(' ')
    return { host: lab.host(node), folder }
  }

  async function hasDatabase(host: Host, folder: string): Promise<boolean> {
    return (await host.exec(['test', '-s', `${folder}/pgdata/global/pg_control`])).code === 0
  }
})
