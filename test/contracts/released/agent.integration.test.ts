import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readAgentConfig } from '../../../packages/agent/src/config.ts'
import { countBoot } from '../../../packages/agent/src/resident/state/boot-count.ts'
import { openEnrolmentStore } from '../../../packages/agent/src/resident/state/link-store.ts'
import { readNodeKeys } from '../../../packages/agent/src/resident/state/node-keys.ts'
import { readFences } from '../../../packages/agent/src/runner/fences.ts'
import { readJournalHead } from '../../../packages/agent/src/runner/journal-head.ts'
import { finalReportOf, openJournalStore } from '../../../packages/agent/src/runner/journal-store.ts'
import { readSchedules } from '../../../packages/agent/src/schedule/schedule-file.ts'
import { fakeHostAt } from '../step/step-case.ts'
import { unpackReleaseFixture, RELEASED_VERSIONS } from './unpack.ts'

/**
 * The archived host state of each release, with the expected number of snapshot schedules and of steps in the
 * host's journal.
 */
const HOSTS = [
  { version: '0d90f54', archive: 'node-1.tar.gz', orders: 22, schedules: 1 },
  { version: '0d90f54', archive: 'node-4.tar.gz', orders: 6, schedules: 0 },
  { version: '3312bca9', archive: 'one.tar.gz', orders: 22, schedules: 1 },
  { version: '3312bca9', archive: 'four.tar.gz', orders: 10, schedules: 0 },
] as const

it('every released version has archived state of both a k3s server host and a k3s agent host', () => {
  expect(HOSTS.map(({ version }) => version)).toEqual(
    RELEASED_VERSIONS.flatMap((version) => [version, version]),
  )
})

describe.each(HOSTS)(
  'state written by the agent of release $version ($archive)',
  ({ version, archive, orders, schedules }) => {
    const root = unpackReleaseFixture(version, archive)
    const state = join(root, 'var/lib/drover')
    afterAll(() => rmSync(root, { recursive: true, force: true }))

    it('the current Drover agent loads the keys, enrolment and coordinator URL of an older release', async () => {
      const { coordinator } = readAgentConfig(join(root, 'etc/drover/agent.json'))
      const store = openEnrolmentStore({
        record: join(state, 'enrolment.json'),
        token: join(state, 'none'),
        coordinator,
      })
      expect([store.isEnrolled(), await store.endpoints()]).toEqual([true, ['https://10.0.0.2:8443']])
      expect(readNodeKeys(join(state, 'keys')).node.publicKey).toHaveLength(32)
      const boot = countBoot({ count: join(state, 'boot.json'), marker: join(state, 'marker') })
      expect(boot.count).toBeGreaterThan(1)
    })

    it("the current Drover agent reads every step and result in an older release's journal", () => {
      const entries = openJournalStore(join(state, 'journal')).all()
      expect(entries.filter(({ corrupt }) => corrupt !== null)).toEqual([])
      expect(entries.map((entry) => finalReportOf(entry)?.state)).toEqual(
        Array.from({ length: orders }, () => 'done'),
      )
    })

    it("the current Drover agent reads an older release's fencing counters, journal head and schedules", async () => {
      const host = fakeHostAt(root)
      const fences = await readFences(host)
      const head = await readJournalHead(host)
      const file = await readSchedules(host)
      expect(fences.epoch).toBeGreaterThan(0)
      expect(head).not.toBeNull()
      expect(file === 'damaged' ? file : (file?.schedules.length ?? 0)).toBe(schedules)
    })
  },
)
