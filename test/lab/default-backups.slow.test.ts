import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { buildImages, preloadImages } from './applications/images.ts'
import { dumpLineFor } from './drover/application-operations.ts'
import { skipWithoutLabInternet } from './drover/lab-internet.ts'
import { type OnlineQuickStart, openOnlineQuickStart, registryArchives } from './drover/online-quick-start.ts'
import { applyObjects, inPod, namespaceObject, postgresWorkload } from './drover/volume-lab.ts'
import { setYamlFields } from './drover/walkthrough.ts'
import { waitUntilHealthy } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'default-backups'
const CLAIM = 'shop/data-db-0'
const LONG = { timeout: 1_500_000 }
const restic = findRestic()

const skipWithoutPods = (): boolean => {
  const isMissing =
    (process.env['K3S_BIN'] ?? '') === '' || registryArchives().length === 0 || restic === null
  if (isMissing)
    process.stdout.write(`${SCENARIO}: skipped, because it needs K3S_BIN, K3S_REGISTRY_IMAGES and restic\n`)
  return isMissing
}

describe.skipIf(skipOrFail() || skipWithoutPods() || skipWithoutLabInternet(SCENARIO))(
  "a database on the README's cluster, whose spec nobody edits",
  () => {
    let tour: OnlineQuickStart
    const output = async (command: string) => (await tour.type(`${command} || true`)).replaceAll(/\s+/g, ' ')
    const awaitOutput = (command: string, pattern: RegExp) =>
      until(`${command} to match ${String(pattern)}`, async () => pattern.exec(await output(command)), {
        limitMs: 900_000,
        everyMs: 5000,
        saw: () => output(command),
      })
    const sql = async (query: string) =>
      (await inPod(tour.lab.host('two'), 'shop/db-0', `psql -U postgres -Atc "${query}"`)).trim()
    const restore = async () => {
      await sql('drop table orders')
      const plan = await output(`drover volume restore home ${CLAIM} --yes --wait`)
      expect(await sql('select count(*) from orders')).toBe('1000')
      return plan
    }

    beforeAll(async () => {
      tour = await openOnlineQuickStart({
        name: SCENARIO,
        hosts: ['one', 'two', 'three'].map((name) => ({ name })),
      })
      await preloadImages(tour.lab.host('one'), await buildImages(tour.laptop.home))
      await tour.type(tour.blocks.install)
    }, LONG.timeout)
    afterAll(() => tour.close())

    test('`drover up` announces the backups, and ends healthy without restic', LONG, async () => {
      const terminal = tour.typeOnTerminal(tour.blocks.up)
      await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
      const { code, screen } = await terminal.ended
      expect(screen).toMatch(/the data in its volumes[^]*Go ahead\?[^]*home is up/)
      expect(screen).not.toMatch(/is read as|nothing to do/)
      expect(code).toBe(0)
      await waitUntilHealthy(tour)
      expect(tour.internet.requests()).not.toContain('restic')
    })

    test(
      "a claim on the coordinator's host gets a backup, with copies that survive that host",
      LONG,
      async () => {
        // The lab's GitHub can't serve the file whose hash is pinned.
        await tour.type(
          `drover artifacts import ${restic} --kind restic --arch ${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
        )
        const one = tour.lab.host('one')
        await applyObjects(one, [namespaceObject('shop'), postgresWorkload('shop', 'db', 'one')])
        await sql('create table orders as select generate_series(1, 1000) n; checkpoint')
        await awaitOutput(
          'drover get volumes home',
          /data-db-0 saved one pause .* the coordinator, \w+ and \w+\./,
        )
        const survives = /shop\/data-db-0 \(backed up \d+ \w+ ago\)/
        await awaitOutput('drover what-if one', survives)
        expect(await output('drover get backups home')).toMatch(survives)
        expect(await output('drover what-if one')).toContain('would switch to another server')
      },
    )

    test('a restore brings back a dropped table', LONG, async () => {
      expect(await restore()).not.toContain('files of a running database')
    })

    test(
      'the line that the status prints for a live copy turns the backup into a dump, which restores too',
      LONG,
      async () => {
        setYamlFields(join(tour.laptop.home, 'drover/home.yaml'), dumpLineFor('shop/data-db-0'))
        await tour.type('drover apply -f home.yaml --yes --wait')
        await awaitOutput('drover get volumes home -o wide', /data-db-0 \w{8} [\d: -]+ dump /)
        expect(await restore()).not.toContain('files of a running database')
        await waitUntilHealthy(tour)
      },
    )
  },
)
