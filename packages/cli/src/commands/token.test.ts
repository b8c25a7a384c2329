import { inTurn, NOW, OWN } from '@drover/test/kit/cli/fake-io.ts'
import { run } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'

const DAY = 86_400_000
const ANNA = { ...OWN, id: 'b'.repeat(10), name: 'anna', role: 'viewer', createdBy: 'admin' }
const LOGIN = {
  url: 'https://10.0.0.1:8443',
  pin: `sha256//${'A'.repeat(43)}=`,
  key: 'drvk1_a',
  fingerprint: 'SHA256:abc',
  token: 'drvp1_a',
  access: { ...ANNA, cluster: 'home', expiresAt: NOW + 30 * DAY },
}
const answers = { 'POST /api/v1/access': LOGIN }

describe('drover token create', () => {
  it("prints a login command, and on stderr the token's owner, permissions and how to revoke it", async () => {
    const asked = ['--role', 'viewer', '--name', 'anna', '--for', '30d', '--cluster', 'home']
    const { code, said, bodies } = await run(['token', 'create', ...asked], { answers })
    expect([code, bodies]).toEqual([
      0,
      [{ role: 'viewer', name: 'anna', forMinutes: 43_200, cluster: 'home' }],
    ])
    const { access: _access, ...login } = LOGIN
    expect(said.out).toBe(`echo '${JSON.stringify(login)}' | drover login\n`)
    expect(said.err).toContain('anna uses drover')
    expect(said.err).toContain('role viewer, only for cluster home, for the next 30 d')
    expect(said.err).toContain(`drover remove token ${ANNA.id}`)
  })

  it('prints JSON that drover login also accepts', async () => {
    const { said } = await run(['token', 'create', '--role', 'viewer', '-o', 'json'], { answers })
    expect([JSON.parse(said.out), said.err]).toEqual([LOGIN, ''])
  })

  it.each([
    [],
    ['--role', 'king'],
    ['--role', 'viewer', '--role', 'admin'],
    ['--role', 'viewer', '--for', '366d'],
    ['--role', 'viewer', '--for', '30'],
    ['--role', 'viewer', '--name', 'a b'],
    ['--role', 'viewer', '--cluster', '../x'],
  ])('sends no request for invalid flags: %s %s %s %s', async (...typed) => {
    const { code, sent, said } = await run(['token', 'create', ...typed], { answers })
    expect([code, sent, said.out]).toEqual([2, [], ''])
  })
})

describe('token identity', () => {
  it("drover token show prints the token's owner and creates nothing", async () => {
    const about = { answers: { 'GET /api/v1/access/own': { ...ANNA, expiresAt: NOW + 10 * DAY } } }
    expect((await run(['token', 'show'], about)).said.out).toBe(
      'You are anna (role viewer, for the next 10 d).\n',
    )
    expect(JSON.parse((await run(['token', 'show', '-o', 'json'], about)).said.out)).toMatchObject({
      name: 'anna',
    })
    expect((await run(['token', 'show', '--role', 'viewer'], about)).code).toBe(2)
  })

  it("drover get tokens lists each token's owner", async () => {
    const token = { id: ANNA.id, kind: 'api', role: 'viewer', usesLeft: null, labels: {}, createdBy: 'anna' }
    const times = { createdAt: NOW, expiresAt: NOW + DAY, revokedAt: null }
    const lists = {
      'GET /api/v1/tokens': [{ ...token, ...times }],
      'GET /api/v1/access': [{ ...ANNA, cluster: 'home' }],
    }
    const { said } = await run(['get', 'tokens', '-o', 'wide'], { answers: lists })
    expect(said.out).toMatch(/^ID +KIND +NAME +ROLE +CLUSTER .*\nb{10} +api +anna +viewer +home .* admin /)
  })

  it('drover login prints the current user on a terminal, and keeps the profile when nothing is pasted', async () => {
    const { code, said } = await run(['login'], { isTerminal: true, typed: '' })
    expect([code, said.out]).toEqual([
      0,
      'You are admin (role admin, for the next 365 d) at https://10.0.0.1:8443.\n',
    ])
    const refused = new CliError(1, 'this needs a valid API token (auth.missing)')
    const away = { 'GET /api/v1/access/own': refused }
    expect((await run(['login'], { isTerminal: true, typed: '', answers: away })).code).toBe(2)
  })
})

describe('drover status', () => {
  const about = (expiresAt: number, more = {}): object => ({
    answers: { 'GET /api/v1/clusters': [], 'GET /api/v1/access/own': { ...OWN, expiresAt, ...more } },
  })
  it('warns in one line, with a remedy, when the token expires within a week', async () => {
    expect((await run(['status'], about(NOW + 8 * DAY))).said.err).toBe('')
    const { said } = await run(['status', '-o', 'json'], about(NOW + 3 * DAY))
    expect([JSON.parse(said.out), said.err]).toEqual([
      [],
      'Your token ends in 3 d. For a new one: ssh root@10.0.0.1 drover-coordinator recover --owner admin | drover login\n',
    ])
    const viewer = await run(['status'], about(NOW + DAY, { role: 'viewer', name: 'anna', cluster: 'home' }))
    expect(viewer.said.err).toContain('drover token create --name anna --role viewer --cluster home')
  })

  it('prints no expiry warning when the coordinator is too old to report it', async () => {
    const old = inTurn(new CliError(1, 'there is no such route (resource.unknown)'))
    const { code, said } = await run(['status'], {
      answers: { 'GET /api/v1/clusters': [], 'GET /api/v1/access/own': old },
    })
    expect([code, said.err]).toEqual([0, ''])
  })
})
