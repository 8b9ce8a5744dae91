// Starts the extension. The assignment passes the next entry through unchanged, so no command is added.
mesh::start_before_entry() =
