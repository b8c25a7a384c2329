import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { listReleaseFiles, packRelease } from './pack-release.ts'

it("a host's tar unpacks the release without a warning, with VERSION last and without this machine's files", () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-pack-'))
  onTestFinished(() => rmSync(work, { recursive: true }))
  const release = join(work, 'release')
  mkdirSync(join(release, 'assets'), { recursive: true })
  const content = '0123456789'.repeat(7_000)
  for (const name of ['VERSION', 'node', 'drover', 'assets/agent', 'assets/.DS_Store'])
    writeFileSync(join(release, name), content, { mode: 0o755 })
  const input = Buffer.concat(packRelease(release, listReleaseFiles(release)))
  expect(spawnSync('tar', ['-xvof', '-', '-C', work], { input, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: 'assets/\nassets/agent\ndrover\nVERSION\n',
    stderr: '',
  })
  expect(readFileSync(join(work, 'assets/agent'), 'utf8')).toBe(content)
  expect(statSync(join(work, 'drover')).mode & 0o100).toBe(0o100)
})
