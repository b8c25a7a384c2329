import { capabilityEntry } from '@drover/protocol'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyText, makeToken, tokenSigningKey, type Token } from '@drover/protocol/node'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { openFollowed } from '../../../packages/agent/src/resident/followed-coordinator.ts'
import { createClient } from '../../../packages/cli/src/client.ts'
import type { Profile } from '../../../packages/cli/src/profile.ts'
import { init } from '../../../packages/coordinator/src/commands/init.ts'
import { rotate } from '../../../packages/coordinator/src/commands/rotate.ts'
import { homeAt } from '../../../packages/coordinator/src/home.ts'
import { start, type Running } from '../../../packages/coordinator/src/start.ts'
import { insertJoinToken } from '../../../packages/coordinator/src/store/join-tokens.ts'
import { createQuietLog } from '../../kit/coordinator/quiet-log.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { makeHost, publicHalf } from '../../kit/wire/identity.ts'
import { linkHost, type LinkedHost, type TestStore } from '../../kit/wire/linked-host.ts'
import { freePort } from '../../kit/free-port.ts'

const held = {} as { root: string; port: number; running: Running; links: LinkedHost[] }

const place = () => ({ home: homeAt(join(held.root, 'coordinator')), now: Date.now() })
const begin = async (): Promise<void> => {
  const { home } = place()
  held.running = await start({ home, assetsFolder: held.root, version: '0.1.0', log: createQuietLog().log })
}

beforeEach(async () => {
  Object.assign(held, {
    root: mkdtempSync(join(tmpdir(), 'new-certificate-')),
    port: await freePort(),
    links: [],
  })
})
afterEach(async () => {
  for (const { link } of held.links) await link.close()
  await held.running.stop()
  rmSync(held.root, { recursive: true, force: true })
})

const newToken = async (): Promise<Token> => {
  const token = makeToken('join')
  const { context } = held.running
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
  const host = makeHost({ hostname: name, takes: [capabilityEntry(1)] })
  const store: TestStore = { token: null, accepted: null, writes: 0 }
  const key = publicHalf(held.running.context.keys.signing)
  const url = held.running.url
  return async (token: Token | null): Promise<LinkedHost> => {
    store.token = token
    const followed = openFollowed(join(held.root, `${name}.json`), {
      key,
      pin,
      epoch: () => store.accepted?.epoch ?? 0,
      log: () => undefined,
    })
    const linked = linkHost({ urls: [url], pin, coordinatorKey: key, host, store, followed })
    held.links.push(linked)
    await eventually(`${name} connected`, () => linked.states.some(({ kind }) => kind === 'open'))
    return linked
  }
}

const begun = async (): Promise<Awaited<ReturnType<typeof init>>> => {
  const address = `127.0.0.1:${String(held.port)}`
  const made = await init(['--advertise', `https://${address}`, '--listen', address], place())
  await begin()
  return made
}
const change = async (...words: readonly string[]): Promise<string> => {
  await held.running.stop()
  const said: string[] = []
  for (const what of words)
    said.push(await rotate([what, '--without', 'away', '--without', 'stays'], place()))
  await begin()
  return said.join()
}

it.each([[['tls']], [['signing', 'tls']]])(
  'after the coordinator rotates its keys (%j), connected hosts, offline hosts and the CLI all reconnect',
  async (words) => {
    const made = await begun()
    const [stays, away] = [hostOf('stays', made.pin), hostOf('away', made.pin)]
    const first = await stays(await newToken())
    await (await away(await newToken())).link.close()

    await expect(rotate(words.slice(0, 1), place())).rejects.toThrow(
      /too old to follow: away, stays\. Nothing was changed/,
    )
    const before = first.states.length
    const said = await change(...words)
    const { pin, signing } = held.running.context.keys
    expect(pin !== made.pin).toBe(words.includes('tls'))
    expect(said.includes(pin)).toBe(words.includes('tls'))
    expect(keyText(signing.publicKey) !== made.key).toBe(words.includes('signing'))

    await eventually('connected again', () => first.states.slice(before).some(({ kind }) => kind === 'open'))
    await away(null)
    const learned: Profile[] = []
    const profile: Profile = { version: 1, url: made.url, pin: made.pin, key: made.key, token: made.token }
    const client = createClient(profile, {
      err: () => undefined,
      sleep: () => Promise.resolve(),
      learned: (next) => void learned.push(next),
    })
    expect(await client.call('access.own')).toMatchObject({ name: 'admin' })
    await client.call('access.own')
    expect(learned.map((one) => one.pin)).toEqual(words.includes('tls') ? [pin] : [])
  },
)
