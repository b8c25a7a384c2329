import { expect, it } from 'vitest'
import { type CopiesInput, deletedFilesToKeep, heldAfterUpdate, type RepositoryState } from './copies.ts'

const OLD = { snapshot: 'old' }
const NEW = { snapshot: 'new' }
const repository = (more = {}) => ({ needsRepair: false, incomplete: new Set(), ...more }) as RepositoryState

it.each([
  ['is intact', {}, [OLD, NEW]],
  ['awaits a repair', { needsRepair: true }, [OLD]],
  ['has an incomplete backup', { incomplete: new Set(['new']) }, [OLD]],
])('which backups an update leaves in a copy, if the repository %s', (_state, state, held) => {
  expect([...heldAfterUpdate(repository(state), [OLD, NEW], new Set([OLD]))]).toEqual(held)
})

const holding = (...files: readonly string[]) => ({ files: new Set(files) })

it.each([
  ['no copy has them', { copies: [holding('other')] }, []],
  ['a copy has one', { copies: [holding(), holding('b')] }, ['b']],
  ["a copy's files aren't known", { copies: [holding(), { files: null }] }, ['a', 'b']],
  ["the copies aren't known", { copies: null }, ['a', 'b']],
  ["a restored database isn't confirmed", { copies: [], mayDelete: false }, ['a', 'b']],
])('which deleted files are remembered if %s', (_state, more, kept) => {
  const input = { repository: repository({ checked: {} }), mayDelete: true, ...more } as CopiesInput
  expect([...deletedFilesToKeep(input, new Set(['a', 'b']))]).toEqual(kept)
})
