import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { readIdempotentResponse, writeIdempotentResponse } from './idempotency.ts'

const fixture = useTestDatabase()

describe('idempotent responses', () => {
  it('returns the first response for a key for one day, only to the same principal', async () => {
    const { db } = fixture.opened
    const row = { key: 'k', principal: 'me', digest: 'd', status: 201, body: '{}', at: 1 }
    await writeIdempotentResponse(db, row)
    await writeIdempotentResponse(db, { ...row, body: 'other' })
    expect(await readIdempotentResponse(db, 'k', 'me')).toEqual({ digest: 'd', status: 201, body: '{}' })
    expect(await readIdempotentResponse(db, 'k', 'you')).toBeNull()
    await writeIdempotentResponse(db, { ...row, key: 'l', at: 86_400_002 })
    expect(await readIdempotentResponse(db, 'k', 'me')).toBeNull()
  })
})
