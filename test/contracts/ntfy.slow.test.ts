import { spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sendDueAlerts } from '../../packages/coordinator/src/health/notify/send-alerts.ts'
import { callApi } from '../kit/coordinator/call-api.ts'
import { advanceOneSecond } from '../kit/coordinator/drive.ts'
import { disconnectHost } from '../kit/coordinator/scripted-host.ts'
import { useSite } from '../kit/coordinator/use-site.ts'
import { freePort } from '../kit/free-port.ts'

const hasNtfy = spawnSync('ntfy', ['--help']).status === 0
if (!hasNtfy) console.log("skipped: the test on a real ntfy needs conda-forge's ntfy on the PATH")

const fixture = useSite()
const request = async (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: fixture.admin, body })

/** Starts an ntfy that admits only one user. Returns its address and that user's token. */
const startNtfy = async (root: string) => {
  const address = `127.0.0.1:${String(await freePort())}`
  const config = `${root}/ntfy.yml`
  const settings = {
    'listen-http': address,
    'auth-file': `${root}/ntfy.db`,
    'auth-default-access': 'deny-all',
  }
  writeFileSync(config, JSON.stringify(settings))
  const env = { ...process.env, NTFY_CONFIG_FILE: config, NTFY_PASSWORD: 'p@ss/word' }
  const server = spawn('ntfy', ['serve'], { env, stdio: 'ignore' })
  onTestFinished(() => void server.kill())
  await vi.waitFor(() => fetch(`http://${address}/v1/health`), { timeout: 30_000 })
  spawnSync('ntfy', ['user', 'add', '--role=admin', 'ops'], { env })
  const { stdout, stderr } = spawnSync('ntfy', ['token', 'add', 'ops'], { env, encoding: 'utf8' })
  return { address, token: /tk_\w+/.exec(stdout + stderr)?.[0] ?? '' }
}

it.skipIf(!hasNtfy)(
  'ntfy explains a refusal, takes both kinds of login, and gets a total outage as urgent',
  async () => {
    const { address, token } = await startNtfy(fixture.coordinator.root)
    const failureOf = async (name: string, login: string) => {
      await request('POST /api/v1/receivers', { name, form: 'ntfy', to: `http://${login}${address}/${name}` })
      return (await request(`POST /api/v1/receivers/${name}/test`)).json['failure']
    }
    expect(await failureOf('anonymous', '')).toMatch(
      /^it answered 403: .*forbidden.*https:\/\/ntfy\.sh\/docs/,
    )
    expect(await failureOf('password', 'ops:p%40ss%2Fword@')).toBeNull()
    expect(await failureOf('token', `:${token}@`)).toBeNull()

    await fixture.startRun()
    await fixture.until('done')
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
    for (let round = 0; round < 12; round++) {
      fixture.coordinator.clock.advance(9_000)
      await advanceOneSecond(fixture.coordinator, fixture.site)
      await sendDueAlerts(fixture.coordinator.context)
    }
    const response = await fetch(`http://${address}/token/json?poll=1`, {
      headers: { authorization: `Bearer ${token}` },
    })
    const messages = (await response.text())
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown)
    expect(messages).toMatchObject([{ priority: 3 }, { priority: 4 }])
  },
)
