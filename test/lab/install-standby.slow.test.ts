import { type ChildProcess, execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startPostgres, type TestPostgres } from '../kit/postgres/index.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const KEK = '/var/lib/drover-coordinator/keys/kek'

/** Offers PostgreSQL's Unix socket on the lab's network. */
const RELAY = `const net = require('node:net'), [path, port] = process.argv.slice(1)
net.createServer({ noDelay: true }, (client) => require('node:stream').pipeline(client, net.connect(path), client, () => {})).listen(+port)`

describe.skipIf(skipOrFail())('two installed coordinators on PostgreSQL', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-standby-'))
  let lab: Lab
  let postgres: TestPostgres
  let relay: ChildProcess
  let one: Host
  let two: Host
  const prints = (host: Host, command: string, text: string | RegExp) => {
    const output = async (): Promise<string> => Object.values(await host.sh(command)).join(' ')
    return until(`${command} to print ${String(text)}`, async () => (await output()).match(text), {
      saw: output,
    })
  }
  const service = (host: Host) =>
    host.must('systemctl show -p MainPID -p NRestarts -p ActiveState drover-coordinator')

  beforeAll(async () => {
    const release = await ensureSharedReleaseBuild(work)
    chmodSync(work, 0o1777)
    postgres = await startPostgres({ settings: { unix_socket_directories: work } })
    lab = await openLab({ name: `standby-${String(process.pid)}`, hosts: [{ name: 'one' }, { name: 'two' }] })
    one = lab.host('one')
    two = lab.host('two')
    const port = String(postgres.port)
    relay = lab.spawnAdmin([process.execPath, '-e', RELAY, join(work, `.s.PGSQL.${port}`), port])
    const archive = execFileSync('tar', ['cC', release, '.'], { maxBuffer: 2 ** 30 })
    const install = async (host: Host): Promise<void> => {
      await host.writeFile('/root/release.tar', archive)
      await host.writeFile(
        '/root/url',
        `${postgres.url.replace('127.0.0.1', lab.admin.address)}?sslmode=disable`,
      )
      await host.must(
        'mkdir release; tar xf release.tar -C release; chmod +x release/node; sh release/install-coordinator.sh',
      )
    }
    await Promise.all([one, two].map(install))
  })
  afterAll(async () => {
    relay.kill()
    await lab.close()
    await postgres.stop()
    rmSync(work, { recursive: true })
  })

  test('one command sets up each, from files that only root can read', async () => {
    await one.must(`drover init --advertise ${one.address} --database-url-file /root/url`)
    await two.writeFile('/root/kek', await one.must(`cat ${KEK}`))
    await two.must(
      `drover-coordinator standby --advertise ${two.address} --kek-file /root/kek --database-url-file /root/url`,
    )
    await prints(one, 'drover status', /one .* active; two .* standby/)
    expect(await two.must('drover-coordinator health')).toContain('is a standby')
    expect(await two.must('find /var/lib/drover-coordinator ! -user drover')).toBe('')
  })

  test('systemd sees no failure when PostgreSQL restarts', async () => {
    const before = [await service(one), await service(two)]
    await postgres.restart({
      whileDown: () => prints(one, 'drover-coordinator health', "can't reach PostgreSQL"),
    })
    await prints(one, 'drover get coordinators', /active[^]*standby/)
    expect([await service(one), await service(two)]).toEqual(before)
  })

  test('the standby takes over from a machine that is cut off, which returns as a standby', async () => {
    await two.must('drover-coordinator recover | drover login')
    const isFirst = /one +active/.test(await two.must('drover get coordinators'))
    const [active, standby] = isFirst ? [one, two] : [two, one]
    await active.linkDown('br0')
    await prints(standby, 'drover get coordinators', `${standby.name} +active`)
    await active.linkUp('br0')
    await prints(standby, 'drover get coordinators', `${active.name} +standby`)
    expect(await active.must('drover-coordinator health')).toContain('is a standby')
  })
})
