import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hasPostgres } from '../kit/postgres/server.ts'
import { findRestic } from '../kit/restic.ts'
import {
  checkCopy,
  type Database,
  DATABASES,
  setVolumeBackups,
  startBusyDatabases,
  STORAGE,
} from './drover/busy-databases.ts'
import { openRecoveryLab, type RecoveryLab, runOn } from './drover/recovery-story.ts'
import { awaitOutput, inPod, listVolumes } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const restic = findRestic()
const LONG = { timeout: 900_000 }

const skipWithoutPods = (): boolean => {
  const isMissing = (process.env['K3S_BIN'] ?? '') === '' || restic === null || !hasPostgres
  if (isMissing)
    process.stdout.write("volume-pauses: skipped, because it needs K3S_BIN, restic and Debian's postgresql\n")
  return isMissing
}

/** With only builtins, because a pause is short. */
const IS_FROZEN = `is_frozen() {
  for file in /sys/fs/cgroup/freezer/kubepods*/*/*pod*/freezer.state /sys/fs/cgroup/kubepods*/*/*pod*/cgroup.freeze; do
    [ -f "$file" ] && read -r state <"$file" && case $state in FROZEN | 1) return 0 ;; esac
  done
  return 1
}
signal_unit() {
  for file in /sys/fs/cgroup/systemd/system.slice/$2/cgroup.procs /sys/fs/cgroup/system.slice/$2/cgroup.procs; do
    [ -f "$file" ] && while read -r pid; do kill "-$1" "$pid"; done <"$file"
  done
  return 0
}`

describe.skipIf(skipOrFail() || skipWithoutPods())('paused backups of databases under load', () => {
  let site = {} as RecoveryLab
  let one: Host
  const apply = (settings: string) => setVolumeBackups(site, settings)
  /** The command exits with 1 if the backup isn't consistent. */
  const backUp = async (database: Database, exitCode = 0) => {
    await runOn(one, `code=0; drover volume backup home bank/${database} || code=$?; [ $code = ${exitCode} ]`)
    return (await listVolumes(one))[`bank/${database}`].backups[0]
  }
  /** Restores the newest backup beside the original, runs a check on its folder, and deletes it. */
  const withRestored = async <T>(database: Database, check: (folder: string) => Promise<T>): Promise<T> => {
    await runOn(one, `drover volume restore home bank/${database} --as copy --yes --wait`)
    const folder = (await one.must(`cd ${STORAGE}; echo *_bank_copy`)).trim()
    const result = await check(folder)
    await one.must(`k3s kubectl -n bank delete pvc copy; rm -r ${STORAGE}/${folder}`)
    return result
  }
  const countRestarts = () =>
    one.must("k3s kubectl -n bank get pods -o jsonpath='{..restartCount}' | tr -d '0 '")

  beforeAll(async () => {
    site = await openRecoveryLab('volume-pauses', ['one'])
    one = site.lab.host('one')
    await startBusyDatabases(site, restic ?? '')
    await inPod(
      one,
      'bank/sqlite',
      `cd /data; mkdir media cache tmp; head -c 300M /dev/zero >media/film; echo large >cache/entry; echo scratch >tmp/file
      echo 'Signature: 8a477f597d28d172789f06886806bc55' >cache/CACHEDIR.TAG; echo own >owned; chown 42:43 owned; mkfifo pipe`,
    )
  }, 900_000)
  afterAll(() => site.close())

  test(
    'the first backup of each database is paused, and media beside it is read without a copy',
    LONG,
    async () => {
      await apply(`{ databases: { mode: pause, schedule: '0 0 1 1 *' }, excludeCaches: true, exclude: [bank/copy],
      claims: [{ name: sqlite, excludeFolders: [tmp] }] }`)
      await awaitOutput(one, 'drover get volumes home', /postgres saved one pause .*sqlite saved one pause /)
      expect(await one.must(`find ${STORAGE}/.shadow-*/volume -name film`)).toBe('')
      const listing = await withRestored('sqlite', (folder) =>
        one.must(`cd ${STORAGE}/${folder}; stat -c '%n %F %u' media/* cache/* tmp owned pipe; ls tmp`),
      )
      expect(listing.trim().split('\n')).toEqual([
        'media/film regular file 0',
        'cache/CACHEDIR.TAG regular file 0',
        'tmp directory 0',
        'owned regular file 42',
        'pipe fifo 0',
      ])
    },
  )

  test.for(DATABASES)('a paused copy of %s balances, and no container restarts', LONG, async (database) => {
    const { mode, pauseMs } = await backUp(database)
    const verdict = await withRestored(database, (folder) => checkCopy(one, database, folder))
    expect([mode, Number(pauseMs) > 0, verdict, await countRestarts()]).toEqual(['pause', true, 'good', ''])
  })

  test.for([
    ['the step is killed', "signal_unit KILL 'drover-step-*'"],
    ['the step hangs', "signal_unit STOP 'drover-step-*'"],
    [
      'the step hangs and its guard is killed',
      "signal_unit STOP 'drover-step-*'; signal_unit KILL drover-pause.service",
    ],
    [
      'the step and its guard hang',
      "signal_unit STOP 'drover-step-*'; signal_unit STOP drover-pause.service",
    ],
    [
      'the agent and the coordinator are killed',
      'signal_unit KILL drover-agent.service; signal_unit KILL drover-coordinator.service',
    ],
  ])('the pod runs again if %s during the pause', LONG, async ([, fault]) => {
    await awaitOutput(one, 'drover get volumes home', /^(?!.*backing up).*postgres/)
    const backup = one.sh('timeout 120 drover volume backup home bank/postgres')
    await one.must(`${IS_FROZEN}\nuntil is_frozen; do :; done\n${fault}`)
    await until('the thaw', async () => (await one.sh(`${IS_FROZEN}\nis_frozen`)).code === 1 || null, {
      limitMs: 30_000,
    })
    await one.must(`${IS_FROZEN}\nsignal_unit CONT 'drover-step-*'`)
    await backup
    await awaitOutput(one, 'drover volume backup home bank/postgres', /backed up/)
    expect(await withRestored('postgres', (folder) => checkCopy(one, 'postgres', folder))).toBe('good')
    expect(await countRestarts()).toBe('')
  })

  test('the pod runs again if the disk under the copy fills up during the pause', LONG, async () => {
    const [staging] = (await one.must(`ls -d ${STORAGE}/.shadow-*/volume/pg`)).split('/volume/pg')
    await one.must(`mount -t tmpfs -o size=1g full ${staging}; rm -f /run/drover/shadow-copies/*`)
    const backup = backUp('postgres', 1)
    // The new file must be copied during the pause.
    await one.must(`${IS_FROZEN}\nuntil is_frozen; do :; done; signal_unit STOP 'drover-step-*'
      fallocate -l "$(df -B1 --output=avail ${staging} | tail -n 1)" ${staging}/filler
      echo new >${STORAGE}/postgres/pg/pg_wal/archive_status/new; signal_unit CONT 'drover-step-*'`)
    const { mode } = await backup
    await one.must(`umount ${staging}; rm ${STORAGE}/postgres/pg/pg_wal/archive_status/new`)
    expect([mode, (await one.sh(`${IS_FROZEN}\nis_frozen`)).code, await countRestarts()]).toEqual([
      'live',
      1,
      '',
    ])
  })

  test(
    'a pause that would be too long gives a live copy, and the status says how to allow it',
    LONG,
    async () => {
      await one.must(`cd ${STORAGE}/postgres/pg; mkdir many; cd many; seq 40000 | xargs touch`)
      await apply('{ exclude: [bank/copy], claims: [{ name: postgres, mode: pause, maxPauseSeconds: 0.1 }] }')
      expect(await backUp('postgres', 1)).toMatchObject({ mode: 'live' })
      await awaitOutput(
        one,
        'drover status home',
        /pause would have been too long \(about .* is kept .* maxPauseSeconds/,
      )
    },
  )
})
