import type { Condition } from '@drover/protocol'
import { ActionButton, useHasPermission } from './action-button.tsx'

type Props = {
  readonly cluster: string
  readonly condition: Condition | undefined
  readonly first?: boolean
}

/** The screens that do what a remedy's command does, by the command's verb. */
const SCREENS_BY_VERB = new Map([
  ['snapshot', ['snapshots', 'Take a snapshot…']],
  ['restore', ['snapshots', 'Restore…']],
  ['rotate', ['spec', 'Rotate…']],
])

/** Does what the command in a condition's remedy does. Renders nothing if the page can't. */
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
