import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import { EditorState, type Range, StateEffect, StateField, type Text } from '@codemirror/state'
import {
  Decoration,
  type DecorationSet,
  EditorView,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  WidgetType,
} from '@codemirror/view'
import { tags } from '@lezer/highlight'

/** An error at a position in the text. Lines and columns count from 1. */
type EditorError = { readonly line: number; readonly column: number; readonly message: string }

export type CodeEditor = {
  readonly setText: (text: string) => void
  readonly setErrors: (errors: readonly EditorError[]) => void
  /** Selects a range of characters, and takes the focus. */
  readonly select: (from: number, to: number) => void
  readonly destroy: () => void
}

type Options = {
  readonly text: string
  readonly label: string
  readonly isReadOnly: boolean
  readonly onChange: (text: string) => void
}

class ErrorMessage extends WidgetType {
  readonly message: string

  constructor(message: string) {
    super()
    this.message = message
  }

  override eq(other: ErrorMessage): boolean {
    return other.message === this.message
  }

  toDOM(): HTMLElement {
    return Object.assign(document.createElement('div'), {
      className: 'error-message',
      textContent: this.message,
    })
  }
}

const decorationsOf = (doc: Text, { line, column, message }: EditorError): Range<Decoration>[] => {
  const { from, to } = doc.line(Math.min(Math.max(1, line), doc.lines))
  const start = from + Math.max(0, column - 1)
  return [
    ...(start < to ? [Decoration.mark({ class: 'error' }).range(start, to)] : []),
    Decoration.widget({ widget: new ErrorMessage(message), block: true, side: 1 }).range(to),
  ]
}

const SET_ERRORS = StateEffect.define<readonly EditorError[]>()

/** Errors are shown below their lines, because a tooltip would need a mouse. */
const ERRORS = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (shown, { effects, changes, newDoc }) => {
    const errors = effects.find((effect) => effect.is(SET_ERRORS))?.value as
      | readonly EditorError[]
      | undefined
    return errors === undefined
      ? shown.map(changes)
      : Decoration.set(
          errors.flatMap((error) => decorationsOf(newDoc, error)),
          true,
        )
  },
  provide: (field) => EditorView.decorations.from(field),
})

/**
 * When Chromium types over a selection, it carries the old text's colour along in a style attribute, which
 * the Content-Security-Policy blocks and reports.
 */
const TYPE_OVER_SELECTION = EditorView.domEventHandlers({
  beforeinput: ({ inputType, data }, view) => {
    const { state } = view
    if (inputType !== 'insertText' || data === null || state.selection.main.empty || state.readOnly)
      return false
    view.dispatch(state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true })
    return true
  },
})

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--work)' },
  { tag: [tags.string, tags.labelName, tags.typeName], color: 'var(--well)' },
  { tag: [tags.comment, tags.meta], color: 'var(--soft)', fontStyle: 'italic' },
  { tag: tags.punctuation, color: 'var(--soft)' },
])

const THEME = EditorView.theme({
  '&': {
    maxHeight: '75vh',
    border: '1px solid var(--edge)',
    borderRadius: 'var(--round)',
    overflow: 'hidden',
    background: 'var(--paper)',
  },
  '&.cm-focused': { outline: '2px solid var(--work)', outlineOffset: '2px' },
  '.cm-scroller': { overflow: 'auto', fontFamily: 'var(--mono)', lineHeight: 'var(--leading)' },
  '.cm-content': { padding: 'var(--s3) 0', caretColor: 'var(--ink)', textWrapStyle: 'auto' },
  '.cm-line': { padding: '0 var(--s3)' },
  '.cm-gutters': { border: 'none', background: 'var(--canvas)', color: 'var(--soft)' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: 'var(--s8)', padding: '0 var(--s2)' },
  '.error': { textDecoration: 'underline wavy var(--lost)', textUnderlineOffset: '0.22em' },
  '.error-message': {
    padding: 'var(--s1) var(--s3)',
    background: 'color-mix(in oklab, var(--lost) 8%, var(--paper))',
    color: 'var(--lost)',
    fontFamily: 'var(--sans)',
  },
})

/**
 * Mounts a YAML editor in a shadow root of `host`. There CodeMirror adopts constructed style sheets, whereas
 * in the document it adds a style element, which the Content-Security-Policy forbids. Tab leaves the editor.
 */
export const mountCodeEditor = (
  host: HTMLElement,
  { text, label, isReadOnly, onChange }: Options,
): CodeEditor => {
  const root = host.attachShadow({ mode: 'open' })
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      lineNumbers(),
      highlightSpecialChars(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      yaml(),
      syntaxHighlighting(COLOURS),
      ERRORS,
      TYPE_OVER_SELECTION,
      THEME,
      EditorView.lineWrapping,
      EditorState.readOnly.of(isReadOnly),
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of(({ docChanged, state, transactions }) => {
        if (docChanged && !transactions.some((one) => one.isUserEvent('set'))) onChange(state.doc.toString())
      }),
    ],
  })
  return {
    setText: (next) => {
      const { doc } = view.state
      if (!doc.eq(view.state.toText(next)))
        view.dispatch({ changes: { from: 0, to: doc.length, insert: next }, userEvent: 'set' })
    },
    setErrors: (errors) => view.dispatch({ effects: SET_ERRORS.of(errors) }),
    select: (from, to) => {
      const { length } = view.state.doc
      view.dispatch({
        selection: { anchor: Math.min(from, length), head: Math.min(to, length) },
        scrollIntoView: true,
      })
      view.focus()
    },
    destroy: () => view.destroy(),
  }
}
