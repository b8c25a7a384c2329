import { encodeCapabilityLevel } from '@drover/protocol'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatPublicKey, generateToken, tokenSigningKey, type TokenParts } from '@drover/protocol/node'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { openCoordinatorIdentity } from '../../../packages/agent/src/resident/state/coordinator-identity.ts'
import { createClient } from '../../../packages/cli/src/client/client.ts'
import type { Profile } from '../../../packages/cli/src/client/profile.ts'
import { runInitCommand } from '../../../packages/coordinator/src/app/commands/init.ts'
import { runRotateKeyCommand } from '../../../packages/coordinator/src/app/commands/rotate-key.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { start, type RunningCoordinator } from '../../../packages/coordinator/src/app/start.ts'
import { insertJoinToken } from '../../../packages/coordinator/src/store/auth/join-tokens.ts'
import { createMemoryLog } from '../../kit/coordinator/memory-log.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { createTestHost, verifyKeyOf } from '../../kit/wire/identity.ts'
import {
  connectTestHost,
  type ConnectedTestHost,
  type InMemoryEnrolmentStore,
} from '../../kit/wire/linked-host.ts'
import { freePort } from '../../kit/free-port.ts'

const fixture = {} as { root: string; port: number; running: RunningCoordinator; links: ConnectedTestHost[] }

const commandOptions = () => ({ dataDir: dataDirAt(join(fixture.root, 'coordinator')), now: Date.now() })
const startCoordinator = async (): Promise<void> => {
  const { dataDir } = commandOptions()
  fixture.running = await start({
    dataDir,
    assetsFolder: fixture.root,
    version: '0.1.0',
    log: createMemoryLog().log,
  })
}

beforeEach(async () => {
  Object.assign(fixture, {
    root: mkdtempSync(join(tmpdir(), 'new-certificate-')),
    port: await freePort(),
    links: [],
  })
})
afterEach(async () => {
  for (const { link } of fixture.links) await link.close()
  await fixture.running.stop()
  rmSync(fixture.root, { recursive: true, force: true })
})

const newToken = async (): Promise<TokenParts> => {
  const token = generateToken('join')
  const { context } = fixture.running
  await insertJoinToken(context.db, {
    id: token.id,
    publicKey: tokenSigningKey(token).publicKey,
    usesLeft: 1,
    role: 'any',
    cluster: null,
    cidrs: [],
    labels: {},
    approve: 'auto',
    replaces: null,
    createdBy: 'admin',
    createdAt: Date.now(),
    expiresAt: Date.now() + 60_000,
    revokedAt: null,
  })
  return token
}

/**
 * Returns a function that connects the named host. Its state persists between calls, so it can go offline and
 * return.
 */
const hostOf = (name: string, pin: string) => {
  const host = createTestHost({ hostname: name, takes: [encodeCapabilityLevel(1)] })
  const store: InMemoryEnrolmentStore = { token: null, accepted: null, writes: 0 }
  const key = verifyKeyOf(fixture.running.context.keys.signing)
  const url = fixture.running.url
  return async (token: TokenParts | null): Promise<ConnectedTestHost> => {
    store.token = token
    const followed = openCoordinatorIdentity(join(fixture.root, `${name}.json`), {
      key,
      pin,
      epoch: () => store.accepted?.epoch ?? 0,
      log: () => undefined,
    })
    const linked = connectTestHost({ urls: [url], pin, coordinatorKey: key, host, store, followed })
    fixture.links.push(linked)
    await eventually(`${name} connected`, () => linked.states.some(({ kind }) => kind === 'open'))
    return linked
  }
}

const initAndStart = async (): Promise<Awaited<ReturnType<typeof runInitCommand>>> => {
  const address = `127.0.0.1:${String(fixture.port)}`
  const made = await runInitCommand(
    ['--advertise', `https://${address}`, '--listen', address],
    commandOptions(),
  )
  await startCoordinator()
  return made
}
const rotateAndRestart = async (...keyKinds: readonly string[]): Promise<string> => {
  await fixture.running.stop()
  const output: string[] = []
  for (const what of keyKinds)
    output.push(
      await runRotateKeyCommand([what, '--without', 'away', '--without', 'stays'], commandOptions()),
    )
  await startCoordinator()
  return output.join()
}

it.each([[['tls']], [['signing', 'tls']]])(
  'after the coordinator rotates its keys (%j), connected hosts, offline hosts and the CLI all reconnect',
  async (keyKinds) => {
    const made = await initAndStart()
    const stays = hostOf('stays', made.pin)
    const away = hostOf('away', made.pin)
    const first = await stays(await newToken())
    await (await away(await newToken())).link.close()

    await expect(runRotateKeyCommand(keyKinds.slice(0, 1), commandOptions())).rejects.toThrow(
      /too old to accept a new key: away, stays\. Nothing was changed/,
    )
    const before = first.states.length
    const output = await rotateAndRestart(...keyKinds)
    const { pin, signing } = fixture.running.context.keys
    expect(pin !== made.pin).toBe(keyKinds.includes('tls'))
    expect(output.includes(pin)).toBe(keyKinds.includes('tls'))
    expect(formatPublicKey(signing.publicKey) !== made.key).toBe(keyKinds.includes('signing'))

    await eventually('connected again', () => first.states.slice(before).some(({ kind }) => kind === 'open'))
    await away(null)
    const learned: Profile[] = []
    const profile: Profile = { version: 1, url: made.url, pin: made.pin, key: made.key, token: made.token }
    const client = createClient(profile, {
      err: () => undefined,
      sleep: () => Promise.resolve(),
      onPinChange: (next) => void learned.push(next),
    })
    expect(await client.call('access.own')).toMatchObject({ name: 'admin' })
    await client.call('access.own')
    expect(learned.map((one) => one.pin)).toEqual(keyKinds.includes('tls') ? [pin] : [])
  },
)
