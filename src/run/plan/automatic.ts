/** The value of `system` that lets `plan` choose the system. */
export const automatic = 'auto'
