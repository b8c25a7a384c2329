import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { buildReleasedArchive } from './install/released-archive.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const RELEASED_COMMIT = '5977d934'
const POLL = { timeout: 180_000, interval: 2000 }

describe.skipIf(skipOrFail())('upgrading the previous release, on hosts without libatomic', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-released-upgrade-'))
  const previous = join(work, 'previous')
  let current: string
  let lab: Lab
  let laptop: Laptop
  let k3sStarts: readonly string[]

  const onEachHost = (script: string) => Promise.all(lab.hosts().map((host) => host.must(script)))
  const readK3sStarts = () => onEachHost('systemctl show -p InvocationID -p ActiveState k3s')
  const expectEverythingRuns = async (release: string) => {
    const version = readFileSync(join(release, 'VERSION'), 'utf8')
    const running = (unit: string) =>
      `cat "$(dirname "$(readlink /proc/$(systemctl show -p MainPID --value ${unit})/exe)")/VERSION"`
    expect(await lab.host('one').must(running('drover-coordinator'))).toBe(version)
    expect(await onEachHost(running('drover-agent'))).toEqual([version, version, version])
    expect(await readK3sStarts()).toEqual(k3sStarts)
    expect((await laptop.must('kubectl get nodes')).match(/ Ready /g)).toHaveLength(3)
  }

  beforeAll(async () => {
    const archive = await buildReleasedArchive(RELEASED_COMMIT)
    if (archive === null) throw new Error(`this clone lacks ${RELEASED_COMMIT}; run git fetch --unshallow`)
    mkdirSync(previous)
    execFileSync('tar', ['-xzf', archive, '-C', previous, '--strip-components=1'])
    current = await ensureSharedReleaseBuild(join(work, 'out'))
    const k3s = await prepareK3sBinary(work)
    const hosts = ['one', 'two', 'three'].map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal }))
    lab = await openLab({ name: `released-upgrade-${String(process.pid)}`, hosts })
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release: previous })
    await Promise.all(lab.hosts().map((host) => laptop.trust(host)))
    await laptop.must(`drover up root@10.0.0.11 root@10.0.0.12 root@10.0.0.13 -y ${laptop.k3sOptions}`)
    k3sStarts = await readK3sStarts()
  }, 1_200_000)
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test('one command updates the coordinator and the Drover agents, and k3s keeps running', async () => {
    expect(await laptop.must(`${current}/drover upgrade coordinator -y`)).toContain('3 hosts updated')
    await expectEverythingRuns(current)
    expect((await onEachHost('ldconfig -p')).join('')).not.toContain('libatomic')
    await laptop.must(`${current}/drover backup create home --wait`)
    const readStatus = async () => (await laptop.sh(`${current}/drover status`)).stdout
    await expect.poll(readStatus, POLL).toMatch(/(?:connected +active +ready[^]*){3}/)
    expect(await readK3sStarts()).toEqual(k3sStarts)
  })

  test('the rollback returns them all to the previous release, and k3s keeps running', async () => {
    expect(await laptop.must(`${current}/drover upgrade coordinator --rollback -y`)).toContain(
      'The database is the one from before',
    )
    await expectEverythingRuns(previous)
  })
})
