import {
  DISCARDED_PLAN,
  SAMPLE_PLAN,
  SAMPLE_HOST,
  SAMPLE_IDS,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

const APPROVE = `POST /api/v1/forecasts/${SAMPLE_IDS.forecast}/approve`

describe('irreversible commands', () => {
  const DELETE = 'POST /api/v1/clusters/home/deletion'
  const READ = 'GET /api/v1/hosts/node-1'
  const DISCARD = `DELETE /api/v1/forecasts/${SAMPLE_PLAN.id}`
  const answers = {
    [READ]: { ...SAMPLE_HOST, cluster: null },
    'DELETE /api/v1/hosts/node-1': SAMPLE_HOST,
    [DELETE]: SAMPLE_PLAN,
    [DISCARD]: DISCARDED_PLAN,
    [APPROVE]: SAMPLE_RUN,
  }

  it.each([
    ['remove', 'host', 'node-1'],
    ['delete', 'cluster', 'home'],
  ])('`drover %s %s` changes nothing until the user confirms by giving the name again', async (...argv) => {
    const name = String(argv.at(-1))
    const sent = name === 'home' ? [] : [READ]
    expect(await runCliCommand(argv, { answers, typed: name })).toMatchObject({ code: 3, sent })
    expect(await runCliCommand([...argv, '--confirm', 'another'], { answers })).toMatchObject({
      code: 3,
      sent,
    })
    for (const typed of ['y', null])
      expect(await runCliCommand(argv, { answers, typed, isTerminal: true })).toMatchObject({
        code: 3,
        sent: name === 'home' ? [DELETE, DISCARD] : sent,
      })
    expect(await runCliCommand([...argv, '--confirm', name], { answers })).toMatchObject({ code: 0 })
  })
})

describe('delete cluster --without', () => {
  it('`drover delete cluster --without` sends the names of the permanently lost hosts', async () => {
    const answers = { 'POST /api/v1/clusters/home/deletion': SAMPLE_PLAN, [APPROVE]: SAMPLE_RUN }
    const { bodies } = await runCliCommand(
      ['delete', 'cluster', 'home', '--confirm', 'home', '--without', 'node-2', 'node-3'],
      { answers },
    )
    expect(bodies[0]).toEqual({ confirm: 'home', without: ['node-2', 'node-3'] })
  })
})

describe('remove token', () => {
  const PREVIEW = 'GET /api/v1/tokens/abcdefghij/revocation'
  const digest = 'a'.repeat(64)
  const answers = {
    [PREVIEW]: { others: [], digest },
    'DELETE /api/v1/tokens/abcdefghij': { revoked: 'abcdefghij' },
    [`DELETE /api/v1/tokens/abcdefghij?digest=${digest}`]: { revoked: 'abcdefghij' },
  }

  it.each([
    ['without a terminal', [], {}, 3, []],
    ['if the answer is no', [], { isTerminal: true, typed: 'n' }, 3, []],
    ['if the answer is yes', [], { isTerminal: true, typed: 'y' }, 0, [true]],
    ['with --yes', ['--yes'], {}, 0, [false]],
  ])('names the tokens that end with it first, %s', async (_, flags, terminal, exitCode, areBound) => {
    const others = [{ id: 'bcdefghijk', kind: 'api', name: 'wall', role: 'viewer' }]
    const { code, said, sent } = await runCliCommand(['delete', 'token', 'abcdefghij', ...flags], {
      ...terminal,
      answers: { ...answers, [PREVIEW]: { others, digest } },
    })
    expect(said.err).toContain('bcdefghijk, the viewer token of wall')
    const revocations = sent.filter((one) => one.startsWith('DELETE'))
    expect([code, revocations.map((one) => one.includes(digest))]).toEqual([exitCode, areBound])
  })

  it('`drover remove token` revokes without a prompt and says that enrolled hosts stay enrolled', async () => {
    const { code, said: message, sent } = await runCliCommand(['remove', 'token', 'abcdefghij'], { answers })
    expect([code, message.out, sent.length]).toEqual([
      0,
      'token abcdefghij has been revoked; hosts that enrolled with it stay enrolled\n',
      2,
    ])
  })
})

describe('remove artifact', () => {
  const artifact = (sha256: string) => ({
    sha256: sha256.padEnd(64, '0'),
    name: 'k3s',
    kind: 'k3s',
    version: 'v1.36.2+k3s1',
    arch: 'amd64',
    size: 1,
    addedAt: 1,
  })
  const one = artifact('aaaaaaaa1')
  const other = artifact('aaaaaaaa2')

  it('`drover remove artifact` finds the file by name or hash and lists the clusters that use it', async () => {
    const answers = {
      'GET /api/v1/artifacts': [one],
      [`DELETE /api/v1/artifacts/${one.sha256}`]: { removed: one.sha256, usedBy: ['home'] },
    }
    for (const name of ['k3s', 'AAAAAAAA1', one.sha256]) {
      const { code, said: message } = await runCliCommand(['remove', 'artifact', name], { answers })
      expect([code, message.out]).toEqual([0, expect.stringMatching(/has been removed[^]*The hosts of home/)])
    }
  })

  it('`drover remove artifact` removes nothing when the name or hash is ambiguous or unknown', async () => {
    const answers = { 'GET /api/v1/artifacts': [one, other] }
    for (const name of ['k3s', 'aaaaaaaa', 'k3s-arm64'])
      expect(await runCliCommand(['remove', 'artifact', name], { answers })).toMatchObject({
        code: 2,
        sent: ['GET /api/v1/artifacts'],
      })
  })
})
