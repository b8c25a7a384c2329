import { useState } from 'preact/hooks'

/** The props of a controlled input. */
export type FieldProps = {
  readonly value: string
  readonly onInput: (event: { readonly currentTarget: { readonly value: string } }) => void
}

export const useField = (initial = ''): FieldProps => {
  const [value, setValue] = useState(initial)
  return { value, onInput: ({ currentTarget }) => setValue(currentTarget.value) }
}

/** A labelled drop-down whose options are given as a map from value to label. */
export const Select = ({
  label,
  field,
  among,
}: {
  readonly label: string
  readonly field: FieldProps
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

export const Checkbox = ({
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
