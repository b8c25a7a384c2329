import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

describe('join-command', () => {
  it.each([
    [['--for', '3d'], '--for 3d: a join command for more than a day needs a limit. Add --approve manual'],
    [['--for', '3d', '--cidr', '0.0.0.0/0'], 'cover every address'],
    [['--for', '366d', '--approve', 'manual'], '365d at most'],
    [['--cidr', '10.0.0'], '--cidr "10.0.0" isn\'t a network'],
    [['--label', 'a b=c'], '--label a b: '],
    [['--count', '0'], '--count "0"'],
  ])('`drover join-command` names the invalid flag in the error for %j', async (flags, words) => {
    expect((await runCliCommand(['join-command', ...flags])).said.err).toContain(words)
  })

  it('`drover join-command` prints only the command on stdout, and how long it is valid on stderr', async () => {
    const token = {
      id: 'aaaaaaaaaa',
      kind: 'join',
      role: 'any',
      usesLeft: 2,
      labels: {},
      createdBy: 'me',
      createdAt: 1,
      expiresAt: 2,
      revokedAt: null,
    }
    const made = { token, line: 'curl …', expiresAt: 1_780_001_800_000, uses: 2 }
    const { said: message, bodies } = await runCliCommand(
      ['join-command', '--count', '2', '--for', '2h', '--label', 'site=a', '--label', 'role=worker'],
      { answers: { 'POST /api/v1/tokens': made } },
    )
    expect(message.out).toBe('curl …\n')
    expect(message.err).toContain('2 hosts for the next 30 min')
    expect(bodies).toMatchObject([{ count: 2, forMinutes: 120, labels: { site: 'a', role: 'worker' } }])
  })

  it("`drover join-command` says when its creator's API token ends it sooner, and supports -o json", async () => {
    const now = FAKE_CLOCK_START
    const day = 86_400_000
    const times = { createdAt: now, expiresAt: now + 90 * day, usableUntil: now + 30 * day, revokedAt: null }
    const token = {
      id: 'aaaaaaaaaa',
      kind: 'join',
      role: 'any',
      usesLeft: 1,
      labels: {},
      createdBy: 'me',
      ...times,
    }
    const made = { token, line: 'curl …', expiresAt: times.expiresAt, uses: 1 }
    const run = async (...more: string[]) =>
      (
        await runCliCommand(['join-command', '--for', '90d', '--approve', 'manual', ...more], {
          answers: { 'POST /api/v1/tokens': made },
        })
      ).said
    expect((await run()).err).toMatch(/needs me to have a valid API token.* 30 d[^]*delete token aaaaaaaaaa/)
    const { out, err } = await run('-o', 'json')
    expect([JSON.parse(out), err]).toEqual([made, ''])
  })
})
