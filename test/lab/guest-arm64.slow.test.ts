import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { buildRelease } from '../../scripts/release/build-release.ts'
import { lacksReleaseTools } from '../kit/release/test-key.ts'
import { GUEST_TIMEOUT_MS } from './guest/quick-start-tests.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = join(import.meta.dirname, '../..')

describe.skipIf(skipOrFail() || lacksReleaseTools())(
  'the arm64 deb in an arm64 guest',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let work: string
    let lab: Lab
    const run = (script: string): Promise<string> =>
      lab.host('board').must(script, { timeoutMs: GUEST_TIMEOUT_MS })

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'drover-arm64-'))
      const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
      const release = { places, out: work, version: '1.0.0', time: 1_767_225_600, signer: null }
      await buildRelease({ ...release, arches: ['arm64'], fast: true, say: () => undefined })
      lab = await openLab({
        name: `guest-arm64-${String(process.pid)}`,
        hosts: [{ name: 'board', guest: { arch: 'arm64', cpus: 1 } }],
      })
      const stdin = readFileSync(globSync(join(work, '*_arm64.deb'))[0] ?? '')
      await lab.host('board').must('cat >drover_arm64.deb', { stdin, timeoutMs: GUEST_TIMEOUT_MS })
    }, GUEST_TIMEOUT_MS)
    afterAll(async () => {
      await lab.close()
      rmSync(work, { recursive: true })
    })

    test('the package installs, and its coordinator enrols the host', async () => {
      await run(
        `apt-get install -y ./drover_arm64.deb; drover init --advertise https://${lab.host('board').address}:8443`,
      )
      await run(await run('drover join-command --quiet'))
      await until(
        'the inventory',
        async () => ((await run('drover describe host board')).includes('arm64') ? true : null),
        { limitMs: 900_000 },
      )
      expect(await run('uname -m; drover get hosts -o name')).toMatch(/^aarch64\n.*board/)
    })

    test('the Drover agent runs a step: it pins a rotated release key', async () => {
      await run('drover release-key create')
      await run(await run('drover join-command --quiet'))
      await run('drover release-key rotate')
      const key = (await run('drover release-key show')).trim()
      await until(
        'the new key',
        async () => ((await run('cat /etc/drover/release-key*')).includes(key) ? true : null),
        { limitMs: 900_000, everyMs: 5000 },
      )
      expect(await run("journalctl -q -u 'drover-step-*'")).toContain('drover-step-')
    })
  },
)
