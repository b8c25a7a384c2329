import { useState } from 'preact/hooks'

/** What somebody has typed or chosen, as the attributes of its field. */
export type Field = {
  readonly value: string
  readonly onInput: (event: { readonly currentTarget: { readonly value: string } }) => void
}

/** See {@link Field}. */
export const useField = (first = ''): Field => {
  const [value, setValue] = useState(first)
  return { value, onInput: ({ currentTarget }) => setValue(currentTarget.value) }
}

/** One of a few, each as its value and its words. */
export const Choice = ({
  label,
  field,
  among,
}: {
  readonly label: string
  readonly field: Field
  readonly among: Readonly<Record<string, string>>
}) => (
  <label>
    {label}{' '}
    <select {...field}>
      {Object.entries(among).map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  </label>
)

/** A box to tick. */
export const Tick = ({
  is,
  set,
  children,
}: {
  readonly is: boolean
  readonly set: (is: boolean) => void
  readonly children: string
}) => (
  <label class="tick">
    <input type="checkbox" checked={is} onChange={({ currentTarget }) => set(currentTarget.checked)} />{' '}
    <span>{children}</span>
  </label>
)
