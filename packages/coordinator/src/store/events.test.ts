import { createMessage } from '@drover/protocol'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { appendEvent, readEvents } from './events.ts'

const fixture = useTestDatabase()

describe('events', () => {
  it('numbers events without gaps and reads those after a sequence number', async () => {
    const { db } = fixture.opened
    for (const host of ['a', 'b', 'c'])
      await appendEvent(db, { at: 1, host, said: createMessage('host.online', { host }) })
    expect((await readEvents(db, 1, 10)).map(({ seq, host }) => [seq, host])).toEqual([
      [2, 'b'],
      [3, 'c'],
    ])
    expect((await readEvents(db, 0, 1)).map(({ seq }) => seq)).toEqual([1])
  })
})
