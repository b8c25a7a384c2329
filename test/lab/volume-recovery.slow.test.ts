import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { skipWithoutWorkloads } from './drover/example-specs.ts'
import {
  awaitCopiesOn,
  enrolHosts,
  importK3s,
  installDrover,
  openRecoveryLab,
  recoverCoordinator,
  type RecoveryLab,
  restoreClusterOnto,
  runOn,
  takeBackups,
} from './drover/recovery-story.ts'
import {
  applyHome,
  applyObjects,
  awaitOutput,
  buildPostgresImage,
  importImage,
  importRestic,
  inPod,
  listVolumes,
  namespaceObject,
  postgresWorkload,
} from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const restic = findRestic()
const HOME = '/var/lib/drover-coordinator'
const REPOSITORY = `${HOME}/volumes/home.*`
const SPEC = `agents: { names: [two] }
volumeBackups: { keep: 1, claims: [{ namespace: db, mode: stop }] }
`
const SUMMARY = "select count(*), md5(string_agg(payload, '' order by n)) from orders"
/** Enough random data for several of restic's packs. */
const addRows = (from: number, to: number): string =>
  `insert into orders select n, (select string_agg(md5(random()::text || n), '') from generate_series(1, 50))
   from generate_series(${String(from)}, ${String(to)}) n`

describe.skipIf(skipOrFail() || skipWithoutWorkloads('volume-recovery') || restic === null)(
  "two hosts, of which the one with the coordinator and PostgreSQL's volume is lost",
  () => {
    let site: RecoveryLab
    let two: Host
    let image: Buffer
    let rows: string
    const sql = (server: Host, query: string) =>
      inPod(server, 'db/orders-0', `psql -U postgres -Atc "${query}"`)
    const countFiles = async (pattern: string) => Number((await two.sh(`ls ${pattern} | wc -l`)).stdout)

    beforeAll(async () => {
      site = await openRecoveryLab('volume-recovery', ['one', 'two'])
      const one = site.lab.host('one')
      two = site.lab.host('two')
      ;[image] = await Promise.all([buildPostgresImage(site.work), installDrover(site, one)])
      await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
      await Promise.all([importK3s(site, one), importRestic(one, restic ?? ''), enrolHosts(one, [one, two])])
      await applyHome(site, SPEC)
      await importImage(one, image)
      await applyObjects(one, [namespaceObject('db'), postgresWorkload('db', 'orders', 'one')])
      await sql(one, `create table orders (n int primary key, payload text); ${addRows(1, 40_000)}`)
      await runOn(one, 'drover volume backup home')
      await sql(one, addRows(40_001, 50_000))
      rows = await sql(one, SUMMARY)
      await runOn(one, 'drover volume backup home')
      await awaitOutput(one, `ls ${REPOSITORY}/records | wc -l`, /^1 /)
      await awaitOutput(one, 'drover get volumes', /on the coordinator and two\./)
      await awaitCopiesOn(two, await takeBackups(one))
      await two.writeFile('/root/recovery.key', await one.readFile('/root/recovery.key'), 0o600)
      await one.powerCut()
    }, 1_200_000)
    afterAll(() => site.close())

    test('a recovery that is interrupted after the first pack holds the prune back', async () => {
      // An agent that is killed and kept off leaves the return unfinished.
      const interrupt = two.must(
        `until ls ${REPOSITORY}/data/*/* 2>/dev/null; do sleep 0.02; done
        systemctl mask --runtime drover-agent; pkill -9 -f /opt/drover/; systemctl stop drover-agent`,
        { timeoutMs: 300_000 },
      )
      await Promise.all([interrupt, recoverCoordinator(two, await two.readFile('/root/recovery.key'))])
      expect(await countFiles(`${REPOSITORY}/records`)).toBe(0)
      await importRestic(two, restic ?? '')
      await runOn(two, 'drover recovery confirm --yes; systemctl stop drover-coordinator')
      // Days pass, so that a prune is due.
      const database = new DatabaseSync(join(two.root, HOME, 'drover.db'))
      database.exec(`update setting set value = (
        select json_group_object(key, json_set(value, '$.prunedAt', 0)) from json_each(setting.value)
      ) where key = 'volume-repositories'`)
      database.close()
      const packs = await countFiles(`${REPOSITORY}/data/*/*`)
      await two.must('systemctl start drover-coordinator')
      await awaitOutput(two, 'drover status home', /aren't pruned, because two may have files/)
      expect(await countFiles(`${REPOSITORY}/data/*/*`)).toBe(packs)
    })

    test('once it is finished, the prune runs, and PostgreSQL is restored with every row', async () => {
      await two.must('systemctl unmask --runtime drover-agent; systemctl start drover-agent')
      await awaitOutput(two, `cat ${REPOSITORY}/deleted`, /data\//)
      await importK3s(site, two)
      await restoreClusterOnto(two, two)
      await importImage(two, image)
      await runOn(two, 'drover volume restore home --lost --yes --wait')
      expect(await sql(two, SUMMARY)).toBe(rows)
      expect(rows).toMatch(/^50000\|/)
      expect((await listVolumes(two))['db/data-orders-0']?.backups).not.toEqual([])
    }, 900_000)
  },
)
