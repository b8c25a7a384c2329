import {
  checkCopy,
  type Database,
  DATABASES,
  setVolumeBackups,
  startBusyDatabases,
  STORAGE,
} from '../test/lab/drover/busy-databases.ts'
import { type RecoveryLab, runOn } from '../test/lab/drover/recovery-story.ts'
import { inPod, listVolumes } from '../test/lab/drover/volume-lab.ts'
import type { Host } from '../test/lab/host.ts'
import { measureWithRestic } from './on-site.ts'
import { type BenchRow, formatMegabytes, median } from './row.ts'

const TITLE = 'paused backups'
const ROUNDS = { pause: 60, live: 20, idle: 96 }

type Copy = { readonly database: Database; readonly pauseMs: number | undefined; readonly verdict: string }

/** Backs up each database, and starts a server on what the repository returns. */
const copyAll = async (one: Host): Promise<readonly Copy[]> => {
  const { code, stdout, stderr } = await one.sh('drover volume backup home', { timeoutMs: 900_000 })
  if (code !== 0) process.stdout.write(stdout + stderr)
  const volumes = await listVolumes(one)
  const copies = DATABASES.map(async (database) => {
    const folder = `${STORAGE}/copy-${database}`
    await one.must(`rm -rf ${folder} ${folder}.tar; mkdir ${folder}
      drover volume download home bank/${database} / --to ${folder}.tar; tar xf ${folder}.tar -C ${folder} --numeric-owner`)
    const verdict = await checkCopy(one, database, `copy-${database}`)
    return { database, pauseMs: volumes[`bank/${database}`]?.backups[0]?.pauseMs, verdict }
  })
  return Promise.all(copies)
}

const measureMode = async (site: RecoveryLab, mode: 'pause' | 'live'): Promise<readonly BenchRow[]> => {
  await setVolumeBackups(site, `{ databases: { mode: ${mode}, schedule: '0 0 1 1 *' } }`)
  const all: Copy[] = []
  for (let round = 0; round < ROUNDS[mode]; round += 1) all.push(...(await copyAll(site.lab.host('one'))))
  return DATABASES.flatMap((database) => {
    const own = all.filter(
      (copy) => copy.database === database && (mode === 'live' || copy.pauseMs !== undefined),
    )
    const bad = own.filter(({ verdict }) => verdict !== 'good')
    const pauses = own.flatMap(({ pauseMs }) => pauseMs ?? [])
    const value = `${String(bad.length)} of ${String(own.length)} ${[...new Set(bad.map(({ verdict }) => verdict.slice(0, 30)))].join(', ')}`
    if (mode === 'live') return [{ name: `bad live copies of ${database}`, value }]
    return [
      { name: `bad paused copies of ${database}`, value, limit: '0' },
      {
        name: 'its median; longest pause',
        value: `${String(median(pauses))}; ${String(Math.max(...pauses))} ms`,
        limit: '300; 1000 ms',
      },
    ]
  })
}

/** pgbench and MariaDB's client end at their first error, which restarts their container. */
const countFailures = async (one: Host): Promise<BenchRow> => {
  const count = async (query: string): Promise<number> =>
    (await one.must(`k3s kubectl -n bank get ${query}`))
      .split(' ')
      .reduce((sum, text) => sum + Number(text), 0)
  const probes = await count("events --field-selector reason=Unhealthy -o jsonpath='{.items[*].count}'")
  const restarts = await count("pods -o jsonpath='{..restartCount}'")
  return {
    name: 'failed probes; restarted containers',
    value: `${String(probes)}; ${String(restarts)}`,
    limit: '0',
  }
}

const measureIdle = async (site: RecoveryLab): Promise<BenchRow> => {
  const one = site.lab.host('one')
  await one.must('k3s kubectl -n bank delete pod mariadb sqlite --now')
  await one.must('for pid in $(grep -lx pgbench /proc/[0-9]*/comm | cut -d / -f 3); do kill -STOP $pid; done')
  await inPod(one, 'bank/postgres', 'psql -U postgres -c "vacuum analyze" -c checkpoint')
  await setVolumeBackups(
    site,
    "{ databases: { mode: pause, schedule: '0 0 1 1 *' }, include: [bank/postgres] }",
  )
  await runOn(one, 'drover volume backup home')
  let bytes = 0
  for (let round = 0; round < ROUNDS.idle; round += 1) {
    const [volume] = JSON.parse(await one.must('drover volume backup home -o json')) as {
      backups: { addedBytes: number }[]
    }[]
    bytes += volume?.backups[0]?.addedBytes ?? Number.NaN
  }
  return {
    name: `uploads of ${String(ROUNDS.idle)} backups of an idle PostgreSQL`,
    value: formatMegabytes(bytes / 1e6),
    limit: '5 MB',
  }
}

/** The files are beside the database, so that all of them are copied. */
const measureMemory = async (one: Host): Promise<BenchRow> => {
  const peakOf = async (): Promise<number> => {
    const output = await one.must(
      `drover volume backup home >/dev/null 2>&1 &
      while kill -0 $! 2>/dev/null; do
        for pid in $(systemctl show --value -p MainPID 'drover-step-*'); do grep -s VmHWM /proc/$pid/status || true; done; sleep 0.2
      done`,
      { timeoutMs: 900_000 },
    )
    return (Math.max(...[...output.matchAll(/\d+/g)].map(Number)) * 1024) / 1e6
  }
  const before = await peakOf()
  await one.must(
    `cd ${STORAGE}/postgres/pg
    for n in $(seq 200); do mkdir base/files-$n; yes $n | head -c 25000000 | split -b 25000 -a 3 - base/files-$n/; done`,
    { timeoutMs: 900_000 },
  )
  const value = formatMegabytes((await peakOf()) - before)
  return { name: "the copier's extra memory, with 5 GB in 200,000 files", value, limit: '200 MB' }
}

export const measurePauses = (): Promise<readonly BenchRow[]> =>
  measureWithRestic(TITLE, { name: 'bench-pauses', hosts: ['one'] }, async (site, restic) => {
    const rows: BenchRow[] = []
    const add = (...more: readonly BenchRow[]): void => {
      for (const { name, value } of more) process.stdout.write(`  ${name}: ${value}\n`)
      rows.push(...more)
    }
    const one = site.lab.host('one')
    await startBusyDatabases(site, restic)
    add(...(await measureMode(site, 'pause')), await countFailures(one))
    add(...(await measureMode(site, 'live')))
    add(await measureIdle(site))
    add(await measureMemory(one))
    return rows
  })
