import { describe, expect, it } from 'vitest'
import { createLock } from './lock.ts'

const pause = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 1))

describe('createLock', () => {
  it('runs one piece of work at a time, in the order requested', async () => {
    const turn = createLock()
    const seen: string[] = []
    const work = (name: string) => async (): Promise<void> => {
      seen.push(`${name} begins`)
      await pause()
      seen.push(`${name} ends`)
    }
    await Promise.all([turn(work('a')), turn(work('b')), turn(work('c'))])
    expect(seen).toEqual(['a begins', 'a ends', 'b begins', 'b ends', 'c begins', 'c ends'])
  })

  it('rejects the caller whose work failed and continues with the next', async () => {
    const turn = createLock()
    const failed = turn(() => Promise.reject(new Error('no')))
    const next = turn(() => Promise.resolve('yes'))
    await expect(failed).rejects.toThrow('no')
    expect(await next).toBe('yes')
  })

  it('throws when the lock is acquired while already held, even across awaits', async () => {
    const turn = createLock()
    const nested = turn(async () => {
      await pause()
      return turn(() => Promise.resolve('never'))
    })
    await expect(nested).rejects.toThrow('while holding it')
    expect(await turn(() => Promise.resolve('later'))).toBe('later')
  })
})
