import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startRequestRecorder } from './drover/host-loss.ts'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { createReleaseBuilder } from './drover/next-release.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const WAIT = { limitMs: 300_000, everyMs: 2000 }
const WATCH_FILE = '/var/lib/drover/coordinator-watch.json'

/** Code that makes a release leave a database which the one before refuses, as a migration would. */
const MIGRATE = `if (process.argv[2] === 'serve') process.once('exit', () => {
  const db = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(process.env.DROVER_HOME + '/drover.db')
  db.exec('pragma user_version = 99'); db.close() });`

describe.skipIf(skipOrFail())('updating Drover itself after drover up', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-update-'))
  let lab: Lab
  let laptop: Laptop
  let recorder: ReturnType<typeof startRequestRecorder>
  let release: string
  let version: string
  let next: string

  /** Returns the drover command of a copy of the release, as version 9.0.0. `code` runs in its coordinator. */
  const nextCommand = (code: string): string => {
    for (const file of ['VERSION', 'drover.cjs', 'coordinator.mjs']) {
      const text = readFileSync(join(release, file), 'utf8').replace(version, '9.0.0')
      writeFileSync(join(next, file), file === 'coordinator.mjs' ? `${text}\n${code}` : text)
    }
    return `${next}/node ${next}/drover.cjs`
  }
  const versions = async (): Promise<readonly string[]> => [
    /Coordinator: (\S+)/.exec(await laptop.must('drover version'))?.[1] ?? '',
    ...(await Promise.all(
      lab.hosts().map(async (host) => (await host.must('cat /opt/drover/current/VERSION')).trim()),
    )),
  ]

  beforeAll(async () => {
    const k3s = await prepareK3sBinary(work)
    const hosts = ['one', 'two'].map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal }))
    lab = await openLab({ name: `update-drover-${String(process.pid)}`, hosts })
    release = await ensureSharedReleaseBuild(join(work, 'out'))
    version = readFileSync(join(release, 'VERSION'), 'utf8').trim()
    const { folder } = await (await createReleaseBuilder(work))('9.0.0')
    next = join(work, 'next')
    cpSync(release, next, { recursive: true, filter: (path) => !path.includes('assets/drover-agent-') })
    cpSync(join(folder, 'assets'), join(next, 'assets'), { recursive: true })
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    await Promise.all(lab.hosts().map((host) => laptop.trust(host)))
    recorder = startRequestRecorder(lab)
    await laptop.must(
      `drover up root@10.0.0.11 root@10.0.0.12 -y ${laptop.k3sOptions} --alert-url ${recorder.url}/hook`,
    )
  }, 900_000)
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test("a release whose coordinator doesn't start is rolled back", async () => {
    const { code, stderr } = await laptop.sh(
      `${nextCommand("if (process.argv[2] === 'serve') process.exit(1)")} upgrade coordinator -y`,
    )
    expect([code, stderr]).toEqual([1, expect.stringContaining(`was rolled back to ${version}`)])
    expect(await versions()).toEqual([version, version, version])
  })

  test('one command backs up the database, and updates the coordinator and the Drover agents', async () => {
    const output = await laptop.must(`${nextCommand(MIGRATE)} upgrade coordinator -y`)
    expect(output).toMatch(/Database backed up to [^]*2 hosts updated/)
    expect(await versions()).toEqual(['9.0.0', '9.0.0', '9.0.0'])
    expect(await laptop.sh('drover upgrade coordinator -y')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('is newer than') as string,
    })
  })

  test('a rollback returns all of them, with the database from before a migration', async () => {
    expect(await laptop.must('drover upgrade coordinator --rollback -y')).toContain(
      'The database is the one from before',
    )
    expect(await versions()).toEqual([version, version, version])
    expect(await laptop.sh('drover upgrade coordinator --rollback -y')).toMatchObject({ code: 3 })
    await laptop.must('drover recovery confirm --yes')
  })

  test("a planned reboot of the coordinator's host is announced, and none of all this has raised an alert", async () => {
    const waitsFor = (ms: number) => async () =>
      (await lab.host('two').readFile(WATCH_FILE)).includes(`"afterMs":${String(ms)},`) || null
    await until('the usual delay', waitsFor(180_000), WAIT)
    await laptop.must('drover reboot one --timeout 20m --yes')
    await until('the announcement', waitsFor(1_200_000), { ...WAIT, everyMs: 200 })
    await until('the usual delay again', waitsFor(180_000), WAIT)
    expect(recorder.requests(/can't reach/)).toEqual([])
  })
})
