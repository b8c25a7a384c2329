import type { InputHTMLAttributes } from 'preact'
import { useState } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import { FormattedText } from './text.tsx'

/** The props of a controlled input. */
export type FieldProps = {
  readonly value: string
  readonly onInput: (event: { readonly currentTarget: { readonly value: string } }) => void
}

export const useField = (initial = ''): FieldProps => {
  const [value, setValue] = useState(initial)
  return { value, onInput: ({ currentTarget }) => setValue(currentTarget.value) }
}

type TextFieldProps = InputHTMLAttributes & { readonly label: string; readonly isWide?: boolean }

export const TextField = ({ label, isWide = false, ...input }: TextFieldProps) => (
  <label class={isWide ? 'wide' : undefined}>
    {label} <input {...input} />
  </label>
)

/** A labelled drop-down whose options are given as a map from value to label. */
export const Select = ({
  label,
  field,
  options,
}: {
  readonly label: string
  readonly field: FieldProps
  readonly options: Readonly<Record<string, string>>
}) => (
  <label>
    {label}{' '}
    <select {...field}>
      {Object.entries(options).map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  </label>
)

/** A drop-down for one cluster, or for all of them with the empty value. */
export const ClusterSelect = ({ field }: { readonly field: FieldProps }) => {
  const names = usePage().live.clusters.map(({ name }) => [name, name] as const)
  return <Select label="Cluster" field={field} options={Object.fromEntries([['', 'all'], ...names])} />
}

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
    <span>
      <FormattedText>{children}</FormattedText>
    </span>
  </label>
)
