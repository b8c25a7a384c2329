import type { MessageCode } from '@drover/protocol'
import { CliError } from '../cli-error.ts'

const UNDOES_EDIT: MessageCode = 'finding.undoes-edit'

/**
 * `--yes` approves what the user wrote, and not the loss of an edit that they may not know. `approval` is the
 * command that approves the plan all the same.
 */
export const throwIfEditIsUndone = (
  warnings: readonly { readonly code: string }[],
  approval: string,
): void => {
  if (warnings.some(({ code }) => code === UNDOES_EDIT))
    throw new CliError(3, "this would undo a newer edit of the spec, which --yes doesn't approve", {
      remedy: `Add that edit to your file, and run the command again. To undo it on purpose: ${approval}`,
    })
}
