import { expect, it } from 'vitest'
import { heldAfterUpdate, type RepositoryState } from './copies.ts'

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
