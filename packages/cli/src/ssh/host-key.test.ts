import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { asProblem, CliError } from '../cli-error.ts'
import { parseDestination } from './destination.ts'
import { runProcess } from './spawn-process.ts'
import { createSshClient } from './ssh-client.ts'

const SSHD = '/usr/sbin/sshd'

/** Serves a real sshd on loopback, for which known_hosts has an older key under these names. */
const startReinstalledHost = async (config: string, names: (port: string) => readonly string[]) => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-sshd-'))
  const path = (name: string): string => join(folder, name)
  for (const name of ['old', 'new', 'id'])
    execFileSync('ssh-keygen', ['-qt', 'ed25519', '-N', '', '-f', path(name)])
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true })
  const options = [`HostKey=${path('new')}`, `AuthorizedKeysFile=${path('id.pub')}`, 'StrictModes=no']
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    const args = ['-ie', '-f', '/dev/null', ...options.flatMap((one) => ['-o', one])]
    spawn(SSHD, args, { stdio: [socket, socket, 'ignore'] }).once('exit', () => socket.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const port = String((server.address() as AddressInfo).port)
  const oldKey = readFileSync(path('old.pub'), 'utf8')
  writeFileSync(
    path('known_hosts'),
    names(port)
      .map((name) => `${name} ${oldKey}`)
      .join(''),
  )
  const files = `UserKnownHostsFile ${path('known_hosts')}\nIdentityFile ${path('id')}`
  writeFileSync(
    path('config'),
    `${files}\nIdentitiesOnly yes\nAddressFamily inet\nBatchMode yes\n${config}\n`,
  )
  const client = createSshClient(['-F', path('config')], false)
  onTestFinished(() => {
    client.close()
    server.close()
    rmSync(folder, { recursive: true })
  })
  return {
    connect: () => client.connect(parseDestination(`localhost:${port}`), () => undefined).catch(asProblem),
    knownHosts: () => readFileSync(path('known_hosts'), 'utf8'),
    oldKey,
    fingerprint: execFileSync('ssh-keygen', ['-lf', path('new.pub')], { encoding: 'utf8' }).split(' ')[1],
  }
}

const nameAndAddress = (port: string): readonly string[] => [`[localhost]:${port}`, `[127.0.0.1]:${port}`]

describe.skipIf(!existsSync(SSHD))('a changed host key', () => {
  it.each([
    ['StrictHostKeyChecking accept-new', nameAndAddress],
    ['StrictHostKeyChecking accept-new', (port: string) => [`[localhost]:${port}`]],
    ['StrictHostKeyChecking no', nameAndAddress],
    ['StrictHostKeyChecking no\nHostKeyAlias pi', () => ['pi']],
    [
      'StrictHostKeyChecking no\nProxyCommand bash -c "exec 3<>/dev/tcp/127.0.0.1/%p; cat <&3 & cat >&3; kill $!"',
      (port: string) => [`[localhost]:${port}`],
    ],
  ])('is refused with %j, until the printed command has replaced it', async (config, names) => {
    const host = await startReinstalledHost(config, names)
    const before = host.knownHosts()
    const { message, remedy } = (await host.connect()) as CliError
    expect(message).toMatch(/the host key of \S+ has changed/)
    expect(remedy).toContain(
      `\`ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\` prints ${host.fingerprint ?? ''}.`,
    )
    expect(host.knownHosts()).toBe(before)
    expect(await runProcess('sh', ['-c', remedy.split('again: ')[1] ?? ''])).toMatchObject({ code: 0 })
    expect(host.knownHosts()).not.toContain(host.oldKey)
    expect(await host.connect()).not.toBeInstanceOf(CliError)
  })
})
