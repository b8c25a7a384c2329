import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { FieldError } from '@drover/protocol'
import type { CodeEditor } from '../on-demand/code-editor.ts'
import { useModule } from '../on-demand/use-module.ts'
import { StatusIcon } from './status-icon.tsx'
import { FormattedText } from './text.tsx'

type Props = {
  readonly text: string
  readonly setText: (text: string) => void
  readonly faults: readonly FieldError[]
  readonly isReadOnly: boolean
  /** Counts the refused plans. Whenever the count rises, the editor selects the first error. */
  readonly refusals: number
}

const describeFault = ({ path, reason, nearest }: FieldError): string =>
  `${path && `\`${path}\`: `}${reason}${nearest === null ? '' : `; did you mean \`${nearest}\`?`}`

/** Replaces the text area with the code editor once that has loaded, and hands over the focus and selection. */
const useCodeEditor = ({ text, setText, faults, isReadOnly }: Props) => {
  const host = useRef<HTMLDivElement>(null)
  const area = useRef<HTMLTextAreaElement>(null)
  const module = useModule(() => import('../on-demand/code-editor.ts'))
  const [editor, setEditor] = useState<CodeEditor | null>(null)
  const onChange = useRef(setText)
  onChange.current = setText
  useLayoutEffect(() => {
    if (!module || !host.current) return undefined
    const mounted = module.mountCodeEditor(host.current, {
      text,
      label: 'Spec',
      isReadOnly,
      onChange: (next) => onChange.current(next),
    })
    if (area.current?.matches(':focus') === true)
      mounted.select(area.current.selectionStart, area.current.selectionEnd)
    setEditor(mounted)
    return mounted.destroy
  }, [module])
  useLayoutEffect(() => editor?.setText(text), [editor, text])
  useLayoutEffect(() => {
    const placed = faults.flatMap((fault) =>
      fault.line === null
        ? []
        : { line: fault.line, column: fault.column ?? 1, message: describeFault(fault).replaceAll('`', '') },
    )
    editor?.setErrors(placed)
  }, [editor, faults])
  return { host, area, editor }
}

/** A spec's text and its errors. Each error links to its line. */
export const SpecField = (props: Props) => {
  const { text, setText, faults, isReadOnly, refusals } = props
  const { host, area, editor } = useCodeEditor(props)
  const lines = text.split(/\r?\n/)
  const select = (line: number): void => {
    const from = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0)
    const to = from + (lines[line - 1]?.length ?? 0)
    editor?.select(from, to)
    area.current?.focus()
    area.current?.setSelectionRange(from, to)
  }
  useEffect(() => (refusals === 0 ? undefined : select(faults[0]?.line ?? 1)), [refusals])
  return (
    <>
      <div ref={host} class="editor">
        {editor === null && (
          <textarea
            ref={area}
            aria-label="Spec"
            aria-describedby="faults"
            aria-invalid={faults.length > 0}
            rows={Math.min(40, lines.length)}
            spellcheck={false}
            wrap="off"
            readOnly={isReadOnly}
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
        )}
      </div>
      <ul id="faults" class="items" aria-live="polite">
        {faults.map((fault) => (
          <li>
            <p>
              <StatusIcon is="lost" />
              {fault.line !== null && (
                <button class="link" onClick={() => select(fault.line ?? 1)}>
                  Line {fault.line}
                </button>
              )}{' '}
              <span class={editor !== null && fault.line !== null ? 'hidden' : undefined}>
                <FormattedText>{describeFault(fault)}</FormattedText>
              </span>
            </p>
          </li>
        ))}
      </ul>
    </>
  )
}
