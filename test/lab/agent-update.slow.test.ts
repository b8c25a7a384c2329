import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { createMessage, type HostId, type StepParams } from '@drover/protocol'
import { AGENT_LAYOUT, type HostUpdate } from '@drover/protocol/agent-update'
import { parseReleaseSecret, signingKeyFromSeed } from '@drover/protocol/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { makeAction } from '../../packages/coordinator/src/core/planner/actions/action.ts'
import { createTestClock } from '../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../kit/coordinator/coordinator.ts'
import { testReleaseKey, updateParamsOf } from '../kit/release/agent-release.ts'
import { waitUntilHealthy } from './drover/health.ts'
import { createReleaseBuilder, type NextRelease, offerRelease } from './drover/next-release.ts'
import { describeHost, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'
import { submitOrder } from '../../packages/coordinator/src/hosts/orders/submit-order.ts'

const SPEC = `cluster: home
k3s: { version: VERSION }
servers: { names: [one] }
network: { node: 10.0.0.0/24 }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`
const AT_ONCE = ['--yes', '--canary', '0', '--wave-size', '100%', '--wave-wait', '0']
const SLOW = { timeout: 400_000 }

describe.skipIf(skipOrFail())('updates of the Drover agent', () => {
  let site: Site
  let one: Host
  let two: Host
  let build: Awaited<ReturnType<typeof createReleaseBuilder>>
  let good: NextRelease
  let k3sPid: string

  const readK3sPid = (): Promise<string> => one.must('systemctl show -p MainPID --value k3s')
  const releaseOn = (host: Host): string =>
    readlinkSync(join(host.root, AGENT_LAYOUT.current)).replace('releases/', '')
  const isArmed = (host: Host): boolean =>
    existsSync(join(host.root, 'etc/systemd/system/drover-agent-rollback.timer'))
  const upgrade = ({ folder }: NextRelease, ...args: readonly string[]) =>
    site.drover(['upgrade', 'agents', '--release', folder, ...args], { timeoutMs: 300_000 })
  const awaitStates = (
    release: NextRelease,
    wanted: string,
    limitMs = 90_000,
  ): Promise<readonly HostUpdate[]> => {
    const read = async () => (await upgrade(release, '--dry-run', '-o', 'json')).stdout
    const poll = async () => {
      const { hosts } = JSON.parse(await read()) as { hosts: HostUpdate[] }
      return hosts.map(({ state }) => state).join() === wanted ? hosts : null
    }
    return until(`the states ${wanted}`, poll, { limitMs, everyMs: 2000, saw: read })
  }
  const offer = async (version: string, onRun?: string): Promise<NextRelease> => {
    const release = await build(version, onRun)
    await offerRelease(site, release)
    await awaitStates(release, 'ready,ready')
    // A cluster that has just reconnected joins a wave only if it is healthy.
    await waitUntilHealthy(site)
    return release
  }
  const cutPowerDuringSwitch = async (host: Host, { id }: NextRelease): Promise<void> => {
    await until('the switch', () => (releaseOn(host) === id ? true : null), { everyMs: 5, limitMs: 120_000 })
    await host.powerCut()
    expect([releaseOn(host), isArmed(host)]).toEqual([id, true])
    await host.boot()
  }

  beforeAll(async () => {
    site = await openSite({ name: 'agent-update', hosts: { one: 'server', two: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], { timeoutMs: 300_000 })
    k3sPid = await readK3sPid()
    build = await createReleaseBuilder(site.adminDir)
  }, 600_000)
  afterAll(() => site.close())

  test('the join command pins the key, also on a host that is enrolled', SLOW, async () => {
    await site.must(['release-key', 'create'])
    await site.join(two)
    await site.inventory('two')
    expect(await site.must(['upgrade', 'agents'])).toMatch(
      /one: up to date, but your release key isn't pinned[^]*Nothing to do/,
    )
    await site.join(one)
    const key = await site.must(['release-key', 'show'])
    for (const host of [one, two])
      expect(await host.must(`cat ${AGENT_LAYOUT.releaseKey}`)).toContain(key.trim())
  })

  test(
    'after a rotation of the key, a VETO file holds one host back, and the policy updates it later',
    SLOW,
    async () => {
      await site.must(['release-key', 'rotate'])
      const key = await site.must(['release-key', 'show'])
      const isPinned = (host: Host): boolean =>
        readFileSync(join(host.root, AGENT_LAYOUT.releaseKey), 'utf8') === key
      await until('the new key', () => ([one, two].every(isPinned) ? true : null))
      await two.must('touch /etc/drover/VETO')
      good = await build('9.0.1')
      await offerRelease(site, good)
      await awaitStates(good, 'ready,denied')
      expect(await upgrade(good, ...AT_ONCE, '--wait')).toMatchObject({
        code: 3,
        stdout: expect.stringContaining('1 host updated') as string,
      })
      expect([releaseOn(one), releaseOn(two) === good.id]).toEqual([good.id, false])
      await site.must(['upgrade', 'policy', 'auto'])
      await two.must('rm /etc/drover/VETO')
      await awaitStates(good, 'current,current')
      await site.must(['upgrade', 'policy', 'manual'])
      expect(await site.must(['get', 'hosts'])).toMatch(/one .* 9\.0\.1\ntwo .* 9\.0\.1\n/)
      expect(await one.must('stat -L -c %h /opt/drover/current/node')).toContain('2')
      expect([isArmed(one), await readK3sPid()]).toEqual([false, k3sPid])
    },
  )

  test(
    'a host refuses an unsigned, older or expired release, and one for another architecture',
    SLOW,
    async () => {
      const secret = /drvrs1_\w+/.exec(readFileSync(join(site.adminDir, 'release-key'), 'utf8'))?.[0] ?? ''
      const key = signingKeyFromSeed(parseReleaseSecret(secret) ?? new Uint8Array())
      const next = { ...good.release, version: '9.1.0' }
      const paramsOf = (change: object, options = {}) =>
        updateParamsOf({ releases: [{ ...next, ...change }] }, { key, ...options })
      const bad: Readonly<Record<string, StepParams<'agent.update'>>> = {
        "signature isn't valid": {
          ...paramsOf({}),
          signed: { ...paramsOf({}).signed, signature: 'A'.repeat(86) },
        },
        "isn't signed with the pinned key": paramsOf({}, { key: testReleaseKey(1) }),
        'is older than the installed release': paramsOf({ version: '9.0.0' }),
        'the signature expired': paramsOf({}, { expiresAt: Date.now() - 1000 }),
        "isn't for this host's architecture": paramsOf({ arch: next.arch === 'amd64' ? 'arm64' : 'amd64' }),
      }
      const id: HostId = (await describeHost(site, 'one')).id
      // The API refuses all of these, so the orders are put into the database of the stopped coordinator.
      await offerRelease(site, good, async () => {
        const clock = createTestClock(Date.now())
        const { context, stop } = await startTestCoordinator({
          root: join(site.adminDir, 'coordinator'),
          clock,
        })
        for (const params of Object.values(bad)) {
          const action = makeAction(['agent.update', id], params, createMessage('why.agent.update'))
          await context.withLock(() => submitOrder(context, action, { cluster: null, by: 'test' }))
          clock.advance(1)
        }
        await stop()
      })
      for (const reason of Object.keys(bad))
        await until(
          reason,
          async () =>
            (await one.exec(['grep', '-rqF', reason, '/var/lib/drover/journal'])).code === 0 || null,
        )
      await awaitStates(good, 'current,current')
      expect(releaseOn(one)).toBe(good.id)
    },
  )

  test('a release that crashes is rolled back, and stops the rollout at its canary', SLOW, async () => {
    const crashing = await offer('9.0.2', "throw new Error('broken on purpose')")
    const { code, stdout, stderr } = await upgrade(crashing, '--yes', '--wait', '--canary', 'home')
    expect([code, stdout + stderr]).toEqual([
      1,
      expect.stringMatching(/crashed \(Error: broken on purpose\); it runs its previous release/),
    ])
    await awaitStates(crashing, 'failed,ready')
    expect([releaseOn(one), isArmed(one), await readK3sPid()]).toEqual([good.id, false, k3sPid])
  })

  test(
    "a release that doesn't connect is rolled back, also after a power cut during the switch",
    SLOW,
    async () => {
      const mute = await offer('9.0.3', 'setInterval(() => undefined, 1000)')
      expect(await upgrade(mute, ...AT_ONCE)).toMatchObject({ code: 0 })
      await cutPowerDuringSwitch(two, mute)
      const hosts = await awaitStates(mute, 'failed,failed', 240_000)
      expect(hosts.map(({ detail }) => detail)).toEqual([
        expect.stringContaining("didn't connect within 90 s"),
        expect.stringContaining("didn't connect in time"),
      ])
      expect([one, two].map((host) => [releaseOn(host), isArmed(host)])).toEqual([
        [good.id, false],
        [good.id, false],
      ])
      expect(await readK3sPid()).toBe(k3sPid)
    },
  )

  test(
    'a good release finishes its update after a power cut, and the join command still works on it',
    SLOW,
    async () => {
      const last = await offer('9.0.4')
      expect(await upgrade(last, ...AT_ONCE)).toMatchObject({ code: 0 })
      await cutPowerDuringSwitch(two, last)
      await awaitStates(last, 'current,current')
      expect([isArmed(two), await readK3sPid()]).toEqual([false, k3sPid])
      const line = (await site.must(['join-command', '-q'])).trim()
      const again = await site.enrol(two, `${line} --release-key none`)
      expect([again.code, again.stdout.includes('Downloading'), releaseOn(two)]).toEqual([0, false, last.id])
      expect(existsSync(join(two.root, AGENT_LAYOUT.releaseKey))).toBe(false)
    },
  )
})
