import type { Condition } from '@drover/protocol'
import { ActionButton, useHasPermission } from './action-button.tsx'

type Props = {
  readonly cluster: string
  readonly condition: Partial<Pick<Condition, 'command'>> | undefined
  readonly first?: boolean
}

/** Maps the verb of a remedy's CLI command to the screen that does the same thing, and to the link's text. */
const SCREENS_BY_VERB = new Map([
  ['snapshot', ['snapshots', 'Take a snapshot…']],
  ['restore', ['snapshots', 'Restore…']],
  ['rotate', ['spec', 'Rotate…']],
])

/**
 * A button that is equivalent to the command in a condition's remedy. Renders nothing if the page has no
 * equivalent.
 */
export const FixButton = ({ cluster: name, condition, first = false }: Props) => {
  const command = condition?.command ?? ''
  const mayAct = useHasPermission('operate')
  if (command === `drover apply ${name}`)
    return (
      <ActionButton
        first={first}
        route="cluster.forecast"
        request={{ params: { name }, query: {}, body: {} }}
      >
        Plan the repair…
      </ActionButton>
    )
  const [screen, text] = SCREENS_BY_VERB.get(command.split(' ')[1] ?? '') ?? []
  return (
    mayAct &&
    screen !== undefined && (
      <a class={first ? 'button first' : 'button'} href={`/c/${name}/${screen}`}>
        {text}
      </a>
    )
  )
}
