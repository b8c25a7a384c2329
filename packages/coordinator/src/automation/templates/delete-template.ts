import { createMessage } from '@drover/protocol'
import { cancelled } from '../../core/rollouts/control.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'
import { openRolloutsOf } from '../../clusters/templates.ts'
import { rolloutChangesOf } from '../rollouts/save-rollout.ts'

/**
 * Deletes a template and cancels its rollouts. Its clusters and shared secrets stay, and a later template
 * with its name takes them over.
 */
export const deleteTemplate = (context: Context, name: string, by: string): Promise<void> =>
  context.withLock(async () => {
    const record = context.state.templates.get(name)
    if (record === undefined) return
    const now = context.now()
    const updates = openRolloutsOf(context.state, name).map((before) => ({
      before,
      after: cancelled(before, { by, now }),
    }))
    const event = { cluster: null, said: createMessage('template.deleted', { name, who: by }) }
    await commit(context, { ...rolloutChangesOf(now, updates, [event]), templates: [{ name, record: null }] })
    context.removals.addRecord(RECORD_NAMES.template(name), record.current.revision)
  })
