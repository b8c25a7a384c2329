import type { HostId } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import type { Context } from '../context.ts'
import type { HostRow } from '../store/hosts.ts'
import { patchWorld } from '../world/patch-world.ts'
import { emptyWorld } from '../world/world.ts'
import { keepLooking } from './keep-looking.ts'

const begin = (onLook: () => void = () => undefined) => {
  const [world, listeners] = [emptyWorld(), new Set<() => void>()]
  const [looks, errors] = [[] as (HostId[] | 'all')[], [] as unknown[]]
  const listen = (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener))
  const log = { error: (about: unknown) => errors.push(about) }
  const stop = keepLooking({ world, listen, log } as unknown as Context, (only) => {
    looks.push(only === undefined ? 'all' : [...only])
    onLook()
    return Promise.resolve({ seq: 0 })
  })
  onTestFinished(stop)
  const touch = (...ids: string[]): void => patchWorld(world, { hosts: ids.map((id) => ({ id }) as HostRow) })
  return { world, listeners, looks, errors, touch, stop }
}

it('refreshes everything first, then only changed hosts, and unsubscribes when stopped', async () => {
  const { world, listeners, looks, touch, stop } = begin()
  await expect.poll(() => looks[0]).toBe('all')
  touch('one', 'two', 'one')
  await expect.poll(() => looks).toContainEqual(['one', 'two'])
  stop()
  expect([world.hostWatchers.size, listeners.size]).toEqual([0, 0])
})

it('retries with a full refresh after a refresh fails', async () => {
  const { errors } = begin(() => {
    throw new Error('no database')
  })
  await expect.poll(() => errors.length, { timeout: 30_000 }).toBeGreaterThan(1)
})
