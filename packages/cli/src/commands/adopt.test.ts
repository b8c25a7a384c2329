import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FINISHED_RUN, SAMPLE_PLAN, SAMPLE_IDS, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const fixture = {} as { folder: string }
beforeEach(() => void (fixture.folder = mkdtempSync(join(tmpdir(), 'drover-cli-'))))
afterEach(() => rmSync(fixture.folder, { recursive: true, force: true }))

const READ = 'POST /api/v1/clusters/home/adoption'
const PLAN = 'POST /api/v1/clusters/home/forecast?adopt=yes'
const APPROVE = `POST /api/v1/forecasts/${SAMPLE_IDS.forecast}/approve`
const SPEC = 'cluster: home\n# found\n'

describe('adopt', () => {
  it("`drover adopt` saves the running cluster's spec, prints the plan and waits for approval", async () => {
    const file = join(fixture.folder, 'home.yaml')
    const {
      code,
      sent,
      bodies,
      said: message,
    } = await runCliCommand(['adopt', 'home', '--from', 'one,two', '-f', file], {
      answers: { [READ]: { spec: SPEC }, [PLAN]: SAMPLE_PLAN },
    })
    expect([code, sent]).toEqual([3, [READ, PLAN]])
    expect(bodies).toEqual([{ from: ['one', 'two'] }, { spec: SPEC }])
    expect(readFileSync(file, 'utf8')).toBe(SPEC)
    expect(readFileSync(join(fixture.folder, 'drover-spec.schema.json'), 'utf8')).toContain('"$schema"')
    expect(message.out).toContain(`The spec of the cluster is now in ${file}.`)
  })

  it("`drover adopt` plans from an existing spec file, keeping the user's edits", async () => {
    const file = join(fixture.folder, 'mine.yaml')
    writeFileSync(file, 'cluster: home\n# mine\n')
    const { bodies, said: message } = await runCliCommand(
      ['adopt', 'home', '--from', 'one', '-f', file, '--yes'],
      {
        answers: {
          [READ]: { spec: SPEC },
          [PLAN]: SAMPLE_PLAN,
          [APPROVE]: SAMPLE_RUN,
          [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: FINISHED_RUN,
        },
      },
    )
    expect(bodies[1]).toEqual({ spec: 'cluster: home\n# mine\n' })
    expect(message.out).toContain('already exists, so the plan uses the spec in it')
  })

  it("`drover adopt` writes the spec's files beside it, and overwrites no other file", async () => {
    const file = join(fixture.folder, 'home.yaml')
    mkdirSync(join(fixture.folder, 'home-files'))
    writeFileSync(join(fixture.folder, 'home-files/audit.yaml'), 'mine')
    const spec = `files:\n  - path: /etc/rancher/k3s/audit.yaml\n    content: "rules: []\\n"\n`
    const { bodies } = await runCliCommand(['adopt', 'home', '--from', 'one', '-f', file], {
      answers: { [READ]: { spec }, [PLAN]: SAMPLE_PLAN },
    })
    const written = 'files:\n  - path: /etc/rancher/k3s/audit.yaml\n    from: home-files/2-audit.yaml\n'
    expect(bodies[1]).toEqual({ spec: written, files: { 'home-files/2-audit.yaml': 'rules: []\n' } })
    const read = (name: string): string => readFileSync(join(fixture.folder, name), 'utf8')
    expect(['home.yaml', 'home-files/audit.yaml', 'home-files/2-audit.yaml'].map(read)).toEqual([
      written,
      'mine',
      'rules: []\n',
    ])
  })

  it("`drover adopt` writes no spec for a cluster that it can't adopt", async () => {
    const said = { code: 'finding.adopt.datastore', args: { host: 'one' } }
    const plan = { ...SAMPLE_PLAN, findings: [{ level: 'fatal', said, on: [] }] }
    const { code } = await runCliCommand(
      ['adopt', 'home', '--from', 'one', '-f', join(fixture.folder, 'home.yaml')],
      {
        answers: { [READ]: { spec: SPEC }, [PLAN]: plan },
      },
    )
    expect([code, readdirSync(fixture.folder)]).toEqual([3, []])
  })

  it('`drover adopt` exits with 2 without --from', async () => {
    expect((await runCliCommand(['adopt', 'home'])).code).toBe(2)
  })
})

describe('release', () => {
  it('`drover release` prints the plan and waits for approval', async () => {
    const line = 'POST /api/v1/clusters/home/deletion'
    const { code, sent, bodies } = await runCliCommand(['release', 'cluster', 'home'], {
      answers: { [line]: SAMPLE_PLAN },
    })
    expect([code, sent]).toEqual([3, [line]])
    expect(bodies).toEqual([{ confirm: 'home', release: true }])
  })

  it('`drover release --without HOST` leaves that permanently lost host out of the plan', async () => {
    const { bodies } = await runCliCommand(['release', 'cluster', 'home', '--without', 'node-3'], {
      answers: { 'POST /api/v1/clusters/home/deletion': SAMPLE_PLAN },
    })
    expect(bodies).toEqual([{ confirm: 'home', release: true, without: ['node-3'] }])
  })
})
