import { useRef, useState } from 'preact/hooks'
import type { FieldError, SpecText } from '@drover/protocol'
import { clusterNameFromSpec, clusterNameConflictMessage } from '../cluster-names.ts'
import type { RequestError } from '../live/api.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { Checkbox, useField } from './field.tsx'
import { StatusIcon } from './status-icon.tsx'
import { FormattedText } from './text.tsx'

type Props = {
  readonly spec: Pick<SpecText, 'text' | 'files'>
  readonly cluster?: string
  readonly adopts?: boolean
  /** Cluster names that are already in use. */
  readonly taken?: readonly string[]
}

/** An editor from which a spec can be planned. Each validation error links to its line. */
export const SpecEditor = ({ spec, cluster, adopts = false, taken }: Props) => {
  const [text, field, mayEdit] = [
    useField(spec.text),
    useRef<HTMLTextAreaElement>(null),
    useHasPermission('operate'),
  ]
  const [faults, setFaults] = useState<readonly FieldError[]>([])
  const [upgrades, setUpgrades] = useState(false)
  const lines = text.value.split('\n')
  const select = (line: number): void => {
    const from = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0)
    field.current?.focus()
    field.current?.setSelectionRange(from, from + (lines[line - 1]?.length ?? 0))
  }
  const onRefused = ({ problem: { faults: found = [] } }: RequestError): boolean => {
    setFaults(found)
    if (found.length > 0) select(found[0]?.line ?? 1)
    return found.length > 0
  }
  const query = { adopt: adopts ? 'yes' : 'no', upgrade: upgrades ? 'yes' : 'no' } as const
  const name = cluster ?? clusterNameFromSpec(text.value)
  const ask = {
    params: { name },
    query,
    body: { spec: text.value, files: spec.files },
  }
  return (
    <div class="question">
      <textarea
        ref={field}
        aria-label="Spec"
        aria-describedby="faults"
        aria-invalid={faults.length > 0}
        rows={Math.min(40, lines.length + 1)}
        spellcheck={false}
        wrap="off"
        readOnly={!mayEdit}
        {...text}
      />
      <ul id="faults" class="items" aria-live="polite">
        {faults.map(({ line, path, reason, nearest }) => (
          <li>
            <p>
              <StatusIcon is="lost" />
              {line !== null && (
                <button class="link" onClick={() => select(line)}>
                  Line {line}
                </button>
              )}{' '}
              <FormattedText>{`${path && `\`${path}\`: `}${reason}${nearest === null ? '' : `; did you mean \`${nearest}\`?`}`}</FormattedText>
            </p>
          </li>
        ))}
      </ul>
      {mayEdit && cluster !== undefined && !text.value.includes('+k3s') && (
        <Checkbox is={upgrades} set={setUpgrades}>
          Look for a newer k3s
        </Checkbox>
      )}
      <p class="does">
        <ActionButton
          first
          route="cluster.forecast"
          ask={ask}
          onRefused={onRefused}
          whyNot={clusterNameConflictMessage(name, taken)}
        >
          {cluster === undefined ? 'Plan this cluster' : 'Plan this change'}
        </ActionButton>
        <span class="soft">
          {mayEdit
            ? 'Nothing happens until you approve the plan.'
            : 'An operator or an admin can change this.'}
        </span>
      </p>
    </div>
  )
}
