//! The macros of each release's `api.rs`. They compile only if the type in `fencepost` has the listed members.
//! A list without `..` has to be complete.

macro_rules! fields {
    ($($path:ident)::+: $($field:ident)+ ..) => {
        let _ = |fencepost::$($path)::+ { $($field: _,)+ .. }: fencepost::$($path)::+| ();
    };
    ($($path:ident)::+: $($field:ident)+) => {
        let _ = |fencepost::$($path)::+ { $($field: _,)+ }: fencepost::$($path)::+| ();
    };
}

macro_rules! variants {
    ($($path:ident)::+: $($variant:ident)+ ..) => {{
        use fencepost::$($path)::+ as Enum;
        let _ = |value: Enum| matches!(value, $(Enum::$variant { .. })|+);
    }};
    ($($path:ident)::+: $($variant:ident)+) => {{
        use fencepost::$($path)::+ as Enum;
        let _ = |value: Enum| match value { $(Enum::$variant { .. } => (),)+ };
    }};
}

/// Also for constants, and for variants that have become constants or functions.
macro_rules! methods {
    ($($path:ident)::+: $($method:ident)+) => {{
        use fencepost::$($path)::+ as Type;
        $(let _ = <Type>::$method;)+
    }};
}
