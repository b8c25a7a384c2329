import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { RESERVED_DISK_BYTES } from '../../packages/coordinator/src/system/free-space.ts'
import { findRestic } from '../kit/restic.ts'
import { type Applications, checkApplications } from './applications/check.ts'
import { deployApplications } from './applications/deploy.ts'
import { buildImages, preloadImages } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { psqlCommand } from './applications/user-tools.ts'
import { DATABASE_CLAIM } from './applications/writes.ts'
import { createLaptop } from './drover/laptop.ts'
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
import { applyHome, awaitOutput, copyKubeconfig, importRestic, listVolumes } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const restic = findRestic()
const HOME = '/var/lib/drover-coordinator'
const POLICY = '/etc/drover/policy.json'
const REPOSITORY = `${HOME}/volumes/home.*`
const AGENTS = 'agents: { names: [two] }\n'
const specWithMode = (mode: string): string =>
  `${AGENTS}volumeBackups: { keep: 1, keepDaily: 0, claims: [{ namespace: accounts, name: data-accounts-postgresql-0, mode: ${mode} }] }\n`
const SUMMARY = "select count(*), md5(string_agg(payload, '' order by n)) from orders"
/** Enough random data for several of restic's packs. */
const addRows = (from: number, to: number): string =>
  `insert into orders select n, (select string_agg(md5(random()::text || n || i), '') from generate_series(1, 50) i)
   from generate_series(${String(from)}, ${String(to)}) n`

describe.skipIf(skipOrFail() || skipWithoutApplications('volume-recovery'))(
  "two hosts, of which the one with the coordinator and the applications' volumes is lost",
  () => {
    let site: RecoveryLab
    let two: Host
    let applications: Applications
    let rows: string
    const sql = (query: string) => applications.laptop.must(psqlCommand(query))
    const countFiles = async (pattern: string) => Number((await two.sh(`ls ${pattern} | wc -l`)).stdout)

    beforeAll(async () => {
      site = await openRecoveryLab('volume-recovery', ['one', 'two'])
      const one = site.lab.host('one')
      two = site.lab.host('two')
      const images = await buildImages(site.work)
      await Promise.all([installDrover(site, one), preloadImages(one, images), preloadImages(two, images)])
      await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
      await Promise.all([importK3s(site, one), importRestic(one, restic ?? ''), enrolHosts(one, [one, two])])
      await applyHome(site, AGENTS)
      const laptop = createLaptop(site.lab, { home: join(site.work, 'home'), k3s: site.k3s })
      await copyKubeconfig(one, laptop)
      applications = await deployApplications({ lab: site.lab, laptop }, 'one')
      await sql(`create table orders (n int primary key, payload text); ${addRows(1, 40_000)}`)
      await applyHome(site, specWithMode('live'))
      await awaitOutput(one, 'drover get volumes', /(?: saved .*){3}/)
      await sql(addRows(40_001, 50_000))
      rows = await sql(SUMMARY)
      // Another mode makes a backup due. It displaces the first one, whose data is left for a prune.
      await applyHome(site, specWithMode('stop'))
      await awaitOutput(one, `ls ${REPOSITORY}/records | wc -l`, /^4 /)
      await runOn(one, 'drover backup prune home --end-grace-period')
      await awaitOutput(one, `ls ${REPOSITORY}/records | wc -l`, /^3 /)
      await awaitOutput(one, 'drover get volumes', /on the coordinator and two\./)
      await awaitCopiesOn(two, await takeBackups(one))
      await two.writeFile('/root/recovery.key', await one.readFile('/root/recovery.key'), 0o600)
      await one.powerCut()
    }, 1_200_000)
    afterAll(() => site.close())

    test("a recovery that can't fetch the backups says why, and holds the prune back", async () => {
      // The copy returns nothing until the disk is prepared.
      await two.writeFile(POLICY, '{ "version": 1, "deny_types": ["volume.copy"] }')
      await recoverCoordinator(two, await two.readFile('/root/recovery.key'))
      await Promise.all([importK3s(site, two), importRestic(two, restic ?? '')])
      await expect(restoreClusterOnto(two, two)).rejects.toThrow("the volume backups can't be fetched")
      await runOn(two, 'drover recovery confirm --yes && systemctl stop drover-coordinator')
      await two.must(
        `mount -t tmpfs -o size=${String(RESERVED_DISK_BYTES + 25_000_000)} tmpfs ${HOME}/volumes`,
      )
      await two.must(`chown drover: ${HOME}/volumes; rm ${POLICY}`)
      // A prune is due, as after some days.
      const database = new DatabaseSync(join(two.root, HOME, 'drover.db'))
      database.exec(`update setting set value = (
        select json_group_object(one.key, json_set(one.value, '$.prunedAt', 0)) from json_each(setting.value) one
      ) where key = 'volume-repositories'`)
      database.close()
      await two.must('systemctl start drover-coordinator')
      await awaitOutput(two, 'drover status home', /can't fetch the volume backups of home from two.*disk/)
      expect(await countFiles(`${REPOSITORY}/deleted`)).toBe(0)
    }, 900_000)

    test('with more space, it restores the applications by itself, and the prune runs', async () => {
      await two.must(`mount -o remount,size=4g ${HOME}/volumes`)
      await awaitOutput(two, `cat ${REPOSITORY}/deleted`, /data\//)
      await copyKubeconfig(two, applications.laptop)
      await awaitOutput(two, 'drover status home', /^home is healthy/m)
      expect(await checkApplications(applications)).toEqual([])
      expect(await sql(SUMMARY)).toBe(rows)
      expect(rows).toMatch(/^50000\|/)
      expect((await listVolumes(two))[DATABASE_CLAIM]?.backups).not.toEqual([])
    }, 900_000)
  },
)
