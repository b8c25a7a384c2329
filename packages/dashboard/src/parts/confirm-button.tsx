import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'

type Props = { readonly label: string; readonly children: ComponentChildren }

/** Shows the button of an action that has no plan only after a first press. */
export const ConfirmButton = ({ label, children }: Props) => {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? 'Cancel' : label}
      </button>
      {isOpen && children}
    </>
  )
}
