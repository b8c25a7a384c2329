import { FAKE_CLOCK_START, FAKE_ADMIN_TOKEN } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'

const DAY = 86_400_000
const ANNA = { ...FAKE_ADMIN_TOKEN, id: 'b'.repeat(10), name: 'anna', role: 'viewer', createdBy: 'admin' }
const LOGIN = {
  url: 'https://10.0.0.1:8443',
  pin: `sha256//${'A'.repeat(43)}=`,
  key: 'drvk1_a',
  fingerprint: 'SHA256:abc',
  token: 'drvp1_a',
  access: { ...ANNA, cluster: 'home', expiresAt: FAKE_CLOCK_START + 30 * DAY },
}
const answers = { 'POST /api/v1/access': LOGIN }

describe('drover token create', () => {
  it('`drover token create` prints a login command, and on stderr the owner, role and how to revoke it', async () => {
    const asked = ['--role', 'viewer', '--name', 'anna', '--for', '30d', '--cluster', 'home']
    const { code, said: message, bodies } = await runCliCommand(['token', 'create', ...asked], { answers })
    expect([code, bodies]).toEqual([
      0,
      [{ role: 'viewer', name: 'anna', forMinutes: 43_200, cluster: 'home' }],
    ])
    const { access: _access, ...login } = LOGIN
    expect(message.out).toBe(`echo '${JSON.stringify(login)}' | drover login\n`)
    expect(message.err).toContain('on the machine of anna')
    expect(message.err).toContain('role viewer, only for cluster home, for the next 30 d')
    expect(message.err).toContain(`drover delete token ${ANNA.id}`)
  })

  it('`drover token create -o json` prints the login details as JSON', async () => {
    const { said: message } = await runCliCommand(['token', 'create', '--role', 'viewer', '-o', 'json'], {
      answers,
    })
    expect([JSON.parse(message.out), message.err]).toEqual([LOGIN, ''])
  })

  it.each([
    [],
    ['--role', 'king'],
    ['--role', 'viewer', '--role', 'admin'],
    ['--role', 'viewer', '--for', '366d'],
    ['--role', 'viewer', '--for', '30'],
    ['--role', 'viewer', '--name', 'a b'],
    ['--role', 'viewer', '--cluster', '../x'],
  ])('`drover token create` sends no request for the invalid flags %s %s %s %s', async (...typed) => {
    const { code, sent, said: message } = await runCliCommand(['token', 'create', ...typed], { answers })
    expect([code, sent, message.out]).toEqual([2, [], ''])
  })
})

describe('token identity', () => {
  it("drover token show prints the token's owner and creates nothing", async () => {
    const options = {
      answers: { 'GET /api/v1/access/own': { ...ANNA, expiresAt: FAKE_CLOCK_START + 10 * DAY } },
    }
    expect((await runCliCommand(['token', 'show'], options)).said.out).toBe(
      'You are anna (role viewer, for the next 10 d).\n',
    )
    expect(
      JSON.parse((await runCliCommand(['token', 'show', '-o', 'json'], options)).said.out),
    ).toMatchObject({
      name: 'anna',
    })
    expect((await runCliCommand(['token', 'show', '--role', 'viewer'], options)).code).toBe(2)
  })

  it("drover get tokens lists each token's owner", async () => {
    const token = { id: ANNA.id, kind: 'api', role: 'viewer', usesLeft: null, labels: {}, createdBy: 'anna' }
    const times = { createdAt: FAKE_CLOCK_START, expiresAt: FAKE_CLOCK_START + DAY, revokedAt: null }
    const lists = {
      'GET /api/v1/tokens': [{ ...token, ...times }],
      'GET /api/v1/access': [{ ...ANNA, cluster: 'home' }],
    }
    const { said: message } = await runCliCommand(['get', 'tokens', '-o', 'wide'], { answers: lists })
    expect(message.out).toMatch(/^ID +KIND +NAME +ROLE +CLUSTER .*\nb{10} +api +anna +viewer +home .* admin /)
  })

  it('`drover login` keeps the profile and prints the current user when nothing is pasted', async () => {
    const { code, said: message } = await runCliCommand(['login'], { isTerminal: true, typed: '' })
    expect([code, message.out]).toEqual([
      0,
      'You are admin (role admin, for the next 365 d) at https://10.0.0.1:8443.\n',
    ])
    const refused = new CliError(1, 'this needs a valid API token (auth.missing)')
    const away = { 'GET /api/v1/access/own': refused }
    expect((await runCliCommand(['login'], { isTerminal: true, typed: '', answers: away })).code).toBe(2)
  })

  it('`drover login` names the cause when a chat has changed the quotes of the login details', async () => {
    const typed = '{“url”:“https://10.0.0.1:8443”}'
    const { code, said } = await runCliCommand(['login'], { isTerminal: true, typed })
    expect([code, said.err]).toEqual([2, expect.stringContaining('drover login < FILE')])
  })
})

describe('drover status', () => {
  const options = (expiresAt: number, more = {}): object => ({
    answers: {
      'GET /api/v1/clusters': [],
      'GET /api/v1/access/own': { ...FAKE_ADMIN_TOKEN, expiresAt, ...more },
    },
  })
  it('`drover status` warns and says how to get a new token when the token expires within a week', async () => {
    expect((await runCliCommand(['status'], options(FAKE_CLOCK_START + 8 * DAY))).said.err).toBe('')
    const { said: message } = await runCliCommand(
      ['status', '-o', 'json'],
      options(FAKE_CLOCK_START + 3 * DAY),
    )
    expect([JSON.parse(message.out), message.err]).toEqual([
      [],
      'Your token expires in 3 d. For a new one: ssh root@10.0.0.1 drover-coordinator recover --owner admin | drover login\n',
    ])
    const viewer = await runCliCommand(
      ['status'],
      options(FAKE_CLOCK_START + DAY, { role: 'viewer', name: 'anna', cluster: 'home' }),
    )
    expect(viewer.said.err).toContain('drover token create --name anna --role viewer --cluster home')
  })
})
